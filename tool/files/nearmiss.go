package files

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/keywave-go/keywave/tool/internal/charset"
)

// nearMiss says why a text does not have a part, if the difference is hard to see.
func nearMiss(text, part string) string {
	if charset.OnlyCR(text) && strings.Contains(part, "\n") {
		return `: its lines end with CR alone, so write \r for them`
	}
	if number, line := differingLine(text, part, withoutSpaces); number > 0 {
		return fmt.Sprintf(": line %d differs only in white space, it is %.400q", number, line)
	}
	if number, line := differingLine(text, part, appearance); number > 0 {
		return fmt.Sprintf(": line %d differs only in characters that look alike or are invisible, it is %+.400q",
			number, line)
	}
	return ""
}

// differingLine finds the part in the text after simplify has changed both, and returns the first
// line in which they really differ. Its number is 0 if the part is not there.
func differingLine(text, part string, simplify func(string) string) (number int, line string) {
	simple := simplify(part)
	before, _, found := strings.Cut(simplify(text), simple)
	if !found || strings.TrimSpace(simple) == "" {
		return 0, ""
	}
	first, wanted := strings.Count(before, "\n"), strings.SplitAfter(charset.ToLF(part), "\n")
	for line := range strings.Lines(charset.ToLF(text)) {
		i := number - first
		number++
		firstDiffers := i == 0 && !strings.Contains(line, wanted[0])
		laterDiffers := i > 0 && i < len(wanted) && !strings.HasPrefix(line, wanted[i])
		if firstDiffers || laterDiffers {
			return number, charset.Mark(strings.TrimSuffix(line, "\n"))
		}
	}
	return 0, ""
}

func withoutSpaces(text string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && unicode.IsSpace(r) {
			return -1
		}
		return r
	}, text)
}

// Each of these quotes, signs, and Cyrillic and Greek letters looks like the ASCII character below
// it.
var (
	lookAlikes = []rune("‘’‚‛′ʼ“”„‟−×⁄∕∗" + "аеіорсухАВЕКМНОРСТХ" + "οΑΒΕΖΗΙΚΜΝΟΡΤΥΧ")
	plainForms = []rune(`''''''""""-x//*` + "aeiopcyxABEKMHOPCTX" + "oABEZHIKMNOPTYX")
)

// appearance returns a form that is equal for texts that look alike. The normal form covers
// composed accents, ligatures, the ellipsis and full-width characters.
func appearance(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r < utf8.RuneSelf:
			return r
		case unicode.In(r, unicode.Cf, unicode.Variation_Selector):
			return -1
		case unicode.Is(unicode.Pd, r):
			return '-'
		}
		if i := slices.Index(lookAlikes, r); i >= 0 {
			return plainForms[i]
		}
		return r
	}, withoutSpaces(norm.NFKD.String(text)))
}
