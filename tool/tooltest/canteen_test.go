package tooltest_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// A canteen books a meal only if the balance of a card covers its price. After a purchase, a
// balance is too low only if the calls name the one expensive wine and the one expensive meal.
type canteen struct {
	mu       sync.Mutex
	Cards    map[string]int    `json:"cards"`
	Meals    map[string]int    `json:"meals"`
	Wines    map[string]int    `json:"wines"`
	Bookings map[string]string `json:"bookings"` // by card
}

const mealCount = 12

func mealID(n int) string { return fmt.Sprint("meal-", n) }
func wineID(n int) string { return fmt.Sprint("wine.", n) }

func newCanteen(expensive int) *canteen {
	c := &canteen{
		Cards:    map[string]int{"card_a1": 100, "card_b2": 100},
		Meals:    map[string]int{},
		Wines:    map[string]int{},
		Bookings: map[string]string{},
	}
	for n := range mealCount {
		price := 5 + n
		if n == expensive {
			price = 55
		}
		c.Meals[mealID(n)], c.Wines[wineID(n)] = price, price
	}
	return c
}

func (c *canteen) run(_ context.Context, name string, in arguments) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	balance, isCard := c.Cards[in.Account]
	prices := c.Meals
	if name == "buy" {
		prices = c.Wines
	}
	price, isOffered := prices[in.ID]
	switch {
	case !isCard || !isOffered:
		return "", errNotFound
	case balance < price:
		return "", errors.New("the balance is too low")
	case name == "buy":
		c.Cards[in.Account] -= price
	default:
		c.Bookings[in.Account] = in.ID
	}
	return "done", nil
}

func writesBooking(in arguments) plan.Call { return plan.Writes("bookings/" + in.Account) }

var canteenDeclarations = []declaration{
	{"buy", "account id", func(in arguments) plan.Call { return plan.Writes("cards/" + in.Account) }},
	{"book", "account id", func(in arguments) plan.Call {
		return plan.Join(writesBooking(in), plan.Reads("cards/"+in.Account))
	}},
}

var hiddenLimit = mistake{"a read matters only for some amounts", "book", writesBooking,
	`book also claim plan.Reads\("cards/`}

// canteenFixture has examples that name nothing expensive.
func canteenFixture(t testing.TB, random *rand.Rand, m mistake) {
	meals := random.Perm(mealCount)
	checkCanteen(t, m, meals[0], meals[1])
}

func checkCanteen(t testing.TB, m mistake, example, expensive int) {
	var current *canteen
	tools, err := toolsOf(canteenDeclarations, m, func(ctx context.Context, name string, in arguments) (string, error) {
		return current.run(ctx, name, in)
	})
	world := tooltest.World[*canteen]{
		New:    func() (*canteen, error) { return newCanteen(expensive), nil },
		Digest: func(c *canteen) (string, error) { return string(mustJSON(c)), nil },
		Examples: []tool.Call{
			{Name: "buy", Arguments: fmt.Sprintf(`{"account":"card_a1","id":%q}`, wineID(example))},
			{Name: "book", Arguments: fmt.Sprintf(`{"account":"card_a1","id":%q}`, mealID(example))},
		},
	}
	tooltest.Check(t, world, func(c *canteen) ([]*tool.Tool, error) {
		current = c
		return tools, err
	})
}

func TestFindsAReadThatMattersOnlyForSomeAmounts(t *testing.T) {
	assert.Equal(t, 1, timesFound(t, canteenFixture, hiddenLimit, 1))
}
