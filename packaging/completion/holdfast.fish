# fish completion for holdfast: put it into a directory of $fish_complete_path. What to offer is
# asked of the command itself (holdfast --complete WORDS), which asks the cluster for names.

function __holdfast_offers
    set -l words (commandline --tokenize --current-process --cut-at-cursor)
    set -l token (commandline --current-token --cut-at-cursor)
    set -l typed (string unescape -- "$token")
    set -l program (string replace --regex '^~' $HOME -- $words[1])
    set -l offers ($program --complete $words[2..] "$typed" 2>/dev/null)

    # An empty line stands for the names of files, which fish offers for any unknown command.
    if test (count $offers) = 1; and test -z "$offers"
        complete --do-complete "__holdfast_files $token"
    else
        string join \n -- $offers
    end
end

complete --command holdfast --no-files --arguments '(__holdfast_offers)'
