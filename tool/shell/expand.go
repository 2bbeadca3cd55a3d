package shell

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// This file predicts what bash makes of a word whose variables are known. The parser's package
// expand does the braces and the quotes. It could do the rest too, but it splits values and matches
// names a little differently from bash, and does not tell when that matters.

// A piece is a part of a word, without its quotes.
type piece struct {
	text   string
	origin origin
}

// An origin says what bash still does with a piece.
type origin int

const (
	quotedText    origin = iota // nothing
	bareText                    // its wildcards count
	variableValue               // its wildcards count, and it is split at white space
)

// value returns the text that a known word has in an assignment.
func (a *analysis) value(w *syntax.Word) (string, error) {
	withHome, err := a.expandTilde(w)
	if err != nil {
		return "", err
	}
	pieces, err := a.pieces(withHome)
	var text strings.Builder
	for _, p := range pieces {
		text.WriteString(p.text)
	}
	return text.String(), err
}

// arguments returns the arguments that a known word becomes.
func (a *analysis) arguments(w *syntax.Word) (args []arg, err error) {
	withHome, err := a.expandTilde(w)
	if err != nil {
		return nil, err
	}
	syntax.SplitBraces(withHome)
	for alternative, err := range expand.BracesSeq(nil, withHome) {
		if err != nil {
			return nil, err
		}
		pieces, err := a.pieces(alternative)
		if err != nil {
			return nil, err
		}
		if !splitsPlainly(pieces) {
			return nil, fmt.Errorf("versions of bash differ in how they split %s", cite(a.source(w)))
		}
		fields := split(pieces)
		if err := a.count(max(1, len(fields))); err != nil { // an empty alternative takes time too
			return nil, err
		}
		for _, f := range fields {
			matches, err := a.match(f)
			if err != nil {
				return nil, err
			}
			args = append(args, matches...)
		}
	}
	return args, nil
}

// innerTilde matches a tilde that bash can replace although it does not begin its word, as in
// a=~, a:~ and {,a}~.
var innerTilde = regexp.MustCompile(`([=:]|,[^{]*\})~`)

// expandTilde returns a copy of a word, with the home directory in place of a leading "~" or "~/".
// It follows no other tilde that bash can replace, such as that in ~+ or a=~/b.
func (a *analysis) expandTilde(w *syntax.Word) (*syntax.Word, error) {
	text := bareParts(w)
	if innerTilde.MatchString(text) {
		return nil, a.notFollowed(w)
	}
	if !strings.HasPrefix(text, "~") {
		return &syntax.Word{Parts: w.Parts}, nil
	}
	home := a.vars["HOME"]
	isHome := text == "~" || strings.HasPrefix(text, "~/")
	if !isHome || home == "" {
		return nil, a.notFollowed(w)
	}
	afterTilde := w.Parts[0].(*syntax.Lit).Value[1:]
	start := []syntax.WordPart{&syntax.SglQuoted{Value: home}, &syntax.Lit{Value: afterTilde}}
	return &syntax.Word{Parts: append(start, w.Parts[1:]...)}, nil
}

// bareParts returns the text of a word, with a "$" in place of each quote and expansion.
func bareParts(w *syntax.Word) string {
	var text strings.Builder
	for _, part := range w.Parts {
		if bare, ok := part.(*syntax.Lit); ok {
			text.WriteString(bare.Value)
		} else {
			text.WriteString("$")
		}
	}
	return text.String()
}

// pieces removes the quotes of a word, and inserts its variables.
func (a *analysis) pieces(w *syntax.Word) (pieces []piece, err error) {
	variables := expand.FuncEnviron(func(name string) string { return a.vars[name] })
	for _, part := range w.Parts {
		switch part := part.(type) {
		case *syntax.Lit:
			pieces = append(pieces, withoutEscapes(part.Value)...)
		case *syntax.ParamExp:
			pieces = append(pieces, piece{a.vars[part.Param.Value], variableValue})
		default:
			quotes := &syntax.Word{Parts: []syntax.WordPart{part}}
			text, err := expand.Literal(&expand.Config{Env: variables}, quotes)
			if err != nil {
				return nil, err
			}
			pieces = append(pieces, piece{text, quotedText})
		}
	}
	size := 0
	for _, p := range pieces {
		size += len(p.text)
	}
	return pieces, a.count(size / bytesPerStep)
}

// withoutEscapes divides text in which a backslash quotes the next character.
func withoutEscapes(text string) (pieces []piece) {
	for {
		before, after, _ := strings.Cut(text, `\`)
		if after == "" {
			return append(pieces, piece{text, bareText})
		}
		pieces = append(pieces, piece{before, bareText}, piece{after[:1], quotedText})
		text = after[1:]
	}
}

// splitsPlainly reports whether all versions of bash do with a word what split does. Some take a
// backslash in a value for an escape. Quotes and a bare dollar sign can change how they split it.
func splitsPlainly(pieces []piece) bool {
	has := func(from origin, characters string) bool {
		return slices.ContainsFunc(pieces, func(p piece) bool {
			return p.origin == from && strings.ContainsAny(p.text, characters)
		})
	}
	if has(variableValue, `\`) {
		return false
	}
	hasQuotes := slices.ContainsFunc(pieces, func(p piece) bool { return p.origin == quotedText })
	isBare := !hasQuotes && !has(bareText, "$")
	return isBare || !has(variableValue, " \t\n")
}

// split joins pieces into fields.
func split(pieces []piece) (fields []field) {
	isOpen := false // whether the last field takes more text
	add := func(text field) {
		if !isOpen {
			fields = append(fields, "")
			isOpen = true
		}
		fields[len(fields)-1] += text
	}
	for _, p := range pieces {
		switch {
		case p.origin == quotedText:
			add(quote(p.text)) // even empty quotes make a field
		case p.origin == bareText && p.text != "":
			add(field(p.text))
		case p.origin == variableValue:
			for i, text := range whiteSpace.Split(p.text, -1) {
				if i > 0 {
					isOpen = false
				}
				if text != "" {
					add(field(text))
				}
			}
		}
	}
	return fields
}

var whiteSpace = regexp.MustCompile(`[ \t\n]+`)
