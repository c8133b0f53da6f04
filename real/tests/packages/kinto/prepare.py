"""Creates an order in a bucket that everybody may change."""

from pyramid.paster import get_app
from webob import Request

app = get_app("kinto.ini")
body = b'{"permissions": {"write": ["system.Everyone"]}}'
for path in ("shop", "shop/collections/orders", "shop/collections/orders/records/first"):
    request = Request.blank(f"/v1/buckets/{path}", method="PUT", body=body, content_type="application/json")
    assert request.get_response(app).status_code == 201
