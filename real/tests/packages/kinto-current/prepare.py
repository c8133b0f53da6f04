"""Creates a bucket that everybody may change."""

from pyramid.paster import get_app
from webob import Request

app = get_app("kinto.ini", options={"http_port": "8888"})
body = b'{"permissions": {"write": ["system.Everyone"]}}'
request = Request.blank("/v1/buckets/shop", method="PUT", body=body, content_type="application/json")
assert request.get_response(app).status_code == 201
