#compdef holdfast
# zsh completion for holdfast: put it as `_holdfast` into a directory of $fpath. What to offer is
# asked of the command itself (holdfast --complete WORDS), which asks the cluster for names.

local -a offers
local typed=$PREFIX offer before=$compstate[nmatches]

[[ $compstate[quote] == \' ]] || typed=${typed//(#b)\\(?)/$match[1]}
while IFS= read -r offer; do
    offers+=("$offer")
done < <("${(Q)words[1]/#\~/$HOME}" --complete "${(@Q)words[2,CURRENT-1]}" "$typed" 2>/dev/null)

if [[ $#offers == 1 && -z $offers[1] ]]; then # An empty line stands for the names of files.
    compset -P 1 '--*='
    _files
    return
fi
compadd -S '' -- ${(M)offers:#*[=/]}
compadd -- ${offers:#*[=/]}
((compstate[nmatches] > before))
