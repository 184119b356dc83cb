#!/bin/sh
# Posts the output of `lockstep change check` or `change plan` with `--format markdown` on a pull or merge request, or updates the comment of an earlier run.
#
#   lockstep-comment.sh github|gitlab NUMBER FILE [KEY]
#
# With several folders or clusters, give each a KEY, such as orders/eu: each key has a comment of its own.
#
# Needs curl, jq, and a token that may comment in COMMENT_TOKEN. GitHub Actions and GitLab CI set the other variables.
set -eu
forge=$1 number=$2 plan=$3 key=${4:-}
: "${COMMENT_TOKEN:?}"
[ -s "$plan" ] || { echo "error: $plan is empty: see why the plan failed" >&2; exit 1; }

case $key in
'') marker='<!-- lockstep-plan:' title='' ;;
*[!A-Za-z0-9._/-]*)
    echo "error: a key consists of letters, digits and . _ / -" >&2
    exit 2
    ;;
*)
    marker="<!-- lockstep-key: $key -->"
    title="$marker
**Plan for \`$key\`**

"
    ;;
esac

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The token goes through a pipe: other users of the machine can see arguments.
request() {
    printf 'Authorization: Bearer %s\n' "$COMMENT_TOKEN" |
        curl --silent --show-error --fail --max-time 60 --header @- --output "$work/answer" "$@"
}

case $forge in
github)
    comments=$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues/$number/comments
    comment=$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues/comments
    update=PATCH
    author='github-actions[bot]'
    ;;
gitlab)
    comments=$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$number/notes
    comment=$comments
    update=PUT
    request "$CI_API_V4_URL/user"
    author=$(jq --raw-output .username "$work/answer")
    ;;
*)
    echo "error: $forge is neither github nor gitlab" >&2
    exit 2
    ;;
esac

# Anybody can write a comment that starts like a plan, so the author counts too.
id='' page=1
while [ -z "$id" ]; do
    request "$comments?per_page=100&page=$page"
    count=$(jq length "$work/answer")
    [ "$count" -gt 0 ] || break
    id=$(jq --arg author "$author" --arg marker "$marker" '
        map(select((.user.login // .author.username) == $author and (.body | startswith($marker))))
        | .[0].id // empty' "$work/answer")
    page=$((page + 1))
done

jq --raw-input --slurp --arg title "$title" '{body: ($title + .)}' "$plan" >"$work/body"
if [ -n "$id" ]; then
    request --header 'Content-Type: application/json' --data-binary "@$work/body" --request "$update" "$comment/$id"
elif [ "$(head -n 1 "$plan")" != '<!-- lockstep-plan: nothing -->' ]; then
    request --header 'Content-Type: application/json' --data-binary "@$work/body" "$comments"
fi
