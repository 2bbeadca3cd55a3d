package tooltest

import (
	"maps"
	"slices"
)

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// first returns at most n elements.
func first[E any](n int, list []E) []E { return slices.Clip(list[:min(n, len(list))]) }

func filter[E any](list []E, keep func(E) bool) []E {
	return slices.DeleteFunc(slices.Clone(list), func(e E) bool { return !keep(e) })
}

func setOf[E comparable](list []E) map[E]bool {
	set := map[E]bool{}
	for _, e := range list {
		set[e] = true
	}
	return set
}

// distinct returns the first occurrence of each element.
func distinct[E comparable](list []E) []E { return distinctBy(list, func(e E) E { return e }) }

// distinctBy returns the first element with each key.
func distinctBy[E any, K comparable](list []E, key func(E) K) []E {
	var kept []E
	seen := map[K]bool{}
	for _, e := range list {
		k := key(e)
		if !seen[k] {
			seen[k] = true
			kept = append(kept, e)
		}
	}
	return kept
}

// mostFrequent returns the element that occurs most often in a list that is not empty.
func mostFrequent[E comparable](list []E) E {
	count := map[E]int{}
	for _, e := range list {
		count[e]++
	}
	return slices.MaxFunc(list, func(a, b E) int { return count[a] - count[b] })
}

// interleave returns the first element of each list, then the second of each, and so on. A budget
// that cuts the result short is then shared by all lists.
func interleave[E any](lists [][]E) []E {
	var all []E
	for i := 0; len(lists) > 0; i++ {
		lists = filter(lists, func(list []E) bool { return i < len(list) })
		for _, list := range lists {
			all = append(all, list[i])
		}
	}
	return all
}
