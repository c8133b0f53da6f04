# Logs in, fills the cart, cancels one order and ships another.
set -e
jar=$(mktemp)
field() { sed 's/.*: "\(.*\)".*/\1/'; }
csrf=$(curl -sSf -c "$jar" -X POST localhost:8000/login | field)
post() { curl -sSf -b "$jar" -H "X-CSRF-Token: $csrf" -X POST "localhost:8000/$1"; }
post cart
post cart
curl -sSf localhost:8000/cart
post "orders/$(post orders | field)/cancel"
post "orders/$(post orders | field)/ship"
