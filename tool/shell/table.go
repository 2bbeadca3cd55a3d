package shell

import "strings"

// The table says which programs only read, and with which options. What is not in it makes a command exclusive: so options
// that write or run something, such as find -delete and sort -o, are left out. A line has a name and then, in any order:
//
//	-ab --long    options
//	-n= --long=   an option with a value
//	--arg==       an option with two values
//	-n+           an option that can have a value in the same argument
//	--long?       an option that can have a value, which does not begin with "-"
//	-f@           an option that reads the path in its value
//	-e%           an option with the value that is otherwise the first argument
//	--files!      an option after which the first argument is a path
//	-r.           an option that reads the working directory if no path is given
//	-R*           an option that can follow links to anywhere in the root
//	-F&           an option that looks at the kind of file that links lead to
//	-#            a number as an option
//	-*            no option of this program writes or runs anything, so that it may be one that is not known yet
//	WORDS         options have one dash and several letters
//	FIRST         options come before the other arguments
//	MIXED         options can follow the other arguments, on every system
//	TEXT          the first argument is a text
//	SED AWK JQ    the first argument is a program, which must only read
//	PRINTF        the first argument is a format, which must not set a variable
//	APART         the value of a letter is never in the same argument
//	FORMAT        the first argument is a text that begins with "+"
//	SETTING       the first argument is the name of a setting of git
//	ANY           all arguments are texts, also those that look like options
//	TEXT...       other arguments are texts
//	FILE FILE...  other arguments are paths; only one, or any number
//	.             reads the working directory if no path is given
//	ENTRIES       follows the links in a directory that is among the paths
//	NAMES         reads nothing below the entries of a directory, except with -R
//	CHANGES       is mostly used to change something, so a rule of Allow covers all of its forms
//	PARENT        tells whether the directory above a path exists
//	PROCESSES     shows other processes
//	ROOT          reads anything in the root
//	PROJECT       reads the git repositories that contain the paths and the working directory
const table = `
cat       -* -AbeEnstTuv --number --show-all FILE...
tac       -* FILE...
nl        -* -p -b= -d= -f= -h= -i= -l= -n= -s= -v= -w= FILE...
head      -* -qv -n= -c= --lines= --bytes= -# FILE...
tail      -* -qv -n= -c= --lines= --bytes= -# FILE...
wc        -* -clmLw --lines --words --bytes --chars FILE...
ls        -* -1aAbBcCdfghHiklmnopqrRsStuUvxX -L* -F& -G& --all --almost-all --color& --full-time --group-directories-first& --human-readable --recursive --reverse --sort= --time-style= NAMES . FILE...
du        -* -abchHkmsSx -L* -d= --max-depth= --apparent-size --summarize --human-readable . FILE...
stat      -* -fLtx -c= --format= --printf= NAMES FILE...
file      -bhikLN --brief --mime --mime-type --mime-encoding FILE...
basename  -* -az -s= TEXT...
dirname   -* -z TEXT...
realpath  -* -emLPqsz --relative-to@ PARENT FILE...
readlink  -* -efmnqsvz PARENT FILE...
cut       -* -b= -c= -d= -f= -sz --complement --fields= --delimiter= --output-delimiter= FILE...
tr        -* -cCdst TEXT...
paste     -* -sz -d= FILE...
comm      -* -123z FILE...
cmp       -* -bls -i= -n= FILE...
diff      -* -abBdeEinNpqstTuwyZ -r* -# -c -U= -C= -W= -I= -x= --brief --unified --color --side-by-side --suppress-common-lines --ignore-all-space --strip-trailing-cr --recursive* --exclude= ENTRIES FILE...
sort      -bcCdfghiMmnrRsuVz -k= -t= --key= --field-separator= --numeric-sort --reverse --unique --version-sort FILE...
uniq      -cdDiuz -f= -s= -w= --count --repeated --unique FILE
sed       -nErsuz -e% --expression% --quiet --silent --regexp-extended SED FILE...
awk       FIRST -F= -v= AWK FILE...
grep      -* -abcEFGhHiIlLnoPqsTUvwxyzZ -# -r. -R* -e% --regexp% -m= -A= -B= -C= --after-context= --before-context= --context= --max-count= --include= --exclude= --exclude-dir= --color --colour --count --extended-regexp --files-with-matches --files-without-match --fixed-strings --ignore-case --invert-match --line-number --no-filename --no-messages --only-matching --perl-regexp --quiet --recursive. --text --with-filename --word-regexp TEXT FILE...
rg        -acFhHiIlnNopPqsSuUvwx. -L* -e% --regexp% -A= -B= -C= -g= -j= -m= -M= -r= -t= -T= --after-context= --before-context= --context= --color= --column --count --count-matches --files! --files-with-matches --files-without-match --fixed-strings --follow* --glob= --glob-case-sensitive --heading --hidden --iglob= --ignore-case --invert-match --json --line-number --max-columns= --max-count= --max-depth= --max-filesize= --multiline --multiline-dotall --no-config --no-filename --no-heading --no-ignore --no-ignore-vcs --no-line-number --no-messages --null --only-matching --pcre2 --pretty --quiet --replace= --smart-case --sort= --sortr= --stats --text --threads= --trim --type= --type-list! --type-not= --unrestricted --vimgrep --with-filename --word-regexp MIXED PROJECT TEXT FILE...
find      MIXED WORDS --H --P --L* --name= --iname= --path= --ipath= --wholename= --iwholename= --regex= --iregex= --regextype= --type= --maxdepth= --mindepth= --size= --mtime= --mmin= --ctime= --cmin= --atime= --amin= --newer@ --perm= --user= --group= --empty --readable& --writable& --executable& --not --a --o --and --or --true --false --prune --quit --depth --mount --xdev --daystart --print --print0 --printf= --ls . FILE...
tree      MIXED ROOT APART -aCdDfFghinNprstuvx -I= -L= -P= --charset= --dirsfirst --du --gitignore --noreport --prune . FILE...
jq        -* -acCeMnrRsS --arg== --compact-output --exit-status --indent= --null-input --raw-input --raw-output --slurp --sort-keys --tab MIXED JQ ROOT FILE...
xxd       WORDS --b --p --ps --u --c= --g= --l= --s= FILE
od        -* -bcdhiosvx -A= -j= -N= -t= -w+ FILE...
hexdump   -* -bcCdovx -e= -n= -s= FILE...
strings   -* -a -n= -t= -# FILE...
column    -* -tx -c= -s= -o= FILE...
fold      -* -bs -w= FILE...
rev       -* FILE...
cksum     -* FILE...
md5sum    -* -bt FILE...
sha1sum   -* -bt FILE...
sha256sum -* -bt FILE...
tar       CHANGES -tvzjJ -f@ --list --verbose --gzip --file@
unzip     CHANGES APART -l@
echo      ANY
printf    FIRST PRINTF TEXT...
command   -v= -V= ROOT
type      -* -aptP TEXT... ROOT
which     -* -a TEXT... ROOT
seq       -* -w -s= TEXT...
sleep     TEXT...
date      -uR -d= FORMAT
uname     -* -amnrspv
exit      ANY
true      ANY
false     ANY
:         ANY
pwd       -LP
whoami
id        -gGnru TEXT...
hostname  -s
nproc     --all
uptime    -ps
free      -bghkmtw
df        -hHiklmP ROOT FILE...
ps        PROCESSES ANY
pgrep     PROCESSES -acfilnox -P= -u= TEXT...

git diff         PROJECT FILE... DIFF
git log          PROJECT FILE... DIFF LOG
git show         PROJECT FILE... DIFF LOG
git status       PROJECT FILE... -bsvz -u+ --short --branch --porcelain --long --verbose --ignored --untracked-files --show-stash --no-renames --ahead-behind --no-ahead-behind
git blame        PROJECT FILE... -bcefklnpstw -L= -M+ -C+ --date= --since= --porcelain --line-porcelain --show-email --root --abbrev
git branch       CHANGES PROJECT -avrvq --all --remotes --verbose --show-current --list? --contains? --no-contains? --merged? --no-merged? --points-at= --format= --sort= --color --no-color --column --no-column
git tag          CHANGES PROJECT -n+ -l? --list? --contains? --merged? --no-merged? --points-at= --format= --sort= --column --no-column
git remote       CHANGES PROJECT -v --verbose
git stash\ list  PROJECT LOG
git stash\ show  PROJECT FILE... DIFF
git worktree\ list PROJECT -v -z --porcelain
git reflog       PROJECT LOG
git reflog\ show PROJECT FILE... LOG
git remote\ get-url PROJECT --all --push TEXT...
git config       PROJECT -lz --list --show-origin --show-scope --global --local --system --get --get-all --get-regexp= --bool --type= SETTING
git rev-parse    PROJECT FILE... -q --abbrev-ref --absolute-git-dir --all --git-common-dir --git-dir --git-path= --is-bare-repository --is-inside-work-tree --short --show-prefix --show-superproject-working-tree --show-toplevel --symbolic-full-name --verify
git ls-files     PROJECT FILE... -cdmoistuvz -x= --cached --deleted --modified --others --ignored --stage --unmerged --exclude= --exclude-standard --error-unmatch --full-name --directory --eol
git ls-tree      PROJECT FILE... -drtlz --name-only --name-status --full-name --full-tree --long --abbrev --format=
git cat-file     PROJECT FILE... -etps --batch-check --batch
git grep         PROJECT -aceEFGhHiIlLnopPqrvwWz -# -e% -A= -B= -C= -m= --all-match --and --break --cached --color --count --extended-regexp --files-with-matches --fixed-strings --heading --ignore-case --line-number --name-only --no-index --not --only-matching --or --perl-regexp --quiet --show-function --untracked --word-regexp TEXT FILE...
git merge-base   PROJECT FILE... -a --all --is-ancestor --octopus --independent --fork-point
git rev-list     PROJECT FILE... DIFF LOG -L+ --decorate-refs --count --objects --disk-usage
git describe     PROJECT FILE... --all --tags --always --long --abbrev --match= --exclude= --contains --exact-match --first-parent
git shortlog     PROJECT FILE... LOG -nsec --committer --summary --numbered --email --group=
git for-each-ref PROJECT FILE... --count= --format= --sort= --points-at= --contains? --merged? --no-merged?
git show-ref     PROJECT FILE... -dqs --head --heads --tags --hash --abbrev --verify --quiet
git diff-tree    PROJECT FILE... DIFF -rtmcz --root --no-commit-id --always
git name-rev     PROJECT FILE... --tags --refs= --name-only --always
git check-ignore PROJECT FILE... -qvnz --no-index --verbose
git count-objects PROJECT -vH
git version
`

// shared has the options that several git commands have in common.
var shared = map[string]string{
	"DIFF": "-abBDpqrRstuwWz -# -U+ -S= -G= -O@ -l= -M+ -C+ -X+ --abbrev --binary --cached --cc --check --color --color-moved --color-words --compact-summary --diff-algorithm= --diff-filter= --dirstat --exit-code --find-copies --find-copies-harder --find-renames --full-index --function-context --histogram --ignore-all-space --ignore-blank-lines --ignore-cr-at-eol --ignore-space-at-eol --ignore-space-change --ignore-submodules --inter-hunk-context= --merge-base --minimal --name-only --name-status --no-color --no-ext-diff --no-index --no-patch --no-prefix --no-renames --no-textconv --numstat --patch --patch-with-stat --patience --pickaxe-all --pickaxe-regex --quiet --raw --relative --shortstat --staged --stat --stat-count= --stat-width= --submodule --summary --text --unified --word-diff --word-diff-regex=",
	"LOG":  "-cimgEFP -# -n= -L= --after= --all --all-match --ancestry-path --author= --author-date-order --before= --boundary --branches --cherry --cherry-mark --cherry-pick --committer= --date= --date-order --decorate --decorate-refs= --exclude= --first-parent --follow --format --full-history --glob= --graph --grep= --invert-grep --left-only --left-right --max-count= --merges --min-parents --max-parents --no-abbrev-commit --abbrev-commit --no-decorate --no-graph --no-merges --no-notes --no-walk --not --notes --oneline --parents --pretty --regexp-ignore-case --remotes --reverse --right-only --show-pulls --simplify-by-decoration --simplify-merges --since= --skip= --source --tags --topo-order --until= --walk-reflogs",
}

// A program is a line of the table.
type program struct {
	name    string
	options map[string]string // from the name of an option to what follows it in the table
	marks   map[string]bool   // such as PROJECT
	text    string            // what the first argument is: TEXT, SED, AWK, JQ, PRINTF, FORMAT or SETTING, or empty for a path
}

// programs are the lines of the table by their names. The name of a git command has two words.
var programs = parseTable(table)

func parseTable(table string) map[string]program {
	all := map[string]program{}
	for line := range strings.Lines(table) {
		for name, options := range shared {
			line = strings.ReplaceAll(line, " "+name, " "+options)
		}
		words := strings.Fields(strings.ReplaceAll(line, `\ `, "\x00"))
		if len(words) == 0 {
			continue
		}
		name := words[0]
		if words = words[1:]; name == "git" {
			name += " " + strings.ReplaceAll(words[0], "\x00", " ")
			words = words[1:]
		}
		p := program{name: name, options: map[string]string{}, marks: map[string]bool{}}
		for _, w := range words {
			option := strings.TrimRight(w, "=@%?!.*+&")
			switch {
			case w == "TEXT" || w == "SED" || w == "AWK" || w == "JQ" || w == "PRINTF" || w == "FORMAT" || w == "SETTING":
				p.text = w
			case !strings.HasPrefix(w, "-") || w == "-*" || w == "-#":
				p.marks[w] = true
			case strings.HasPrefix(w, "--"), len(option) < len(w) && len(option) == 2:
				p.options[option] = w[len(option):]
			default:
				for _, letter := range w[1:] {
					p.options["-"+string(letter)] = ""
				}
			}
		}
		all[name] = p
	}
	return all
}
