"""A mock of four credential services on one loopback port: STS, the container endpoint, EC2's IMDSv2 and GKE's metadata server.

It makes an S3Server accept the credentials that it issues, and no others."""
import email.utils
import http.server
import json
import ssl
import threading
import time
import urllib.parse

from s3_server import KEY, Handler, Refusal

ROLE = "arn:aws:iam::111122223333:role/etcd-backup"
ROLES = "/latest/meta-data/iam/security-credentials/"
IMDS_TOKEN = "imds-session-token=="
KINDS = ["web-identity", "container", "ec2", "gke"]


class IdentityServer:
    """A test may set `lifetime_s`, `clock_s` (how far this clock is ahead), `rights` (KEY or WRITER), and `faults`: a list of (status, body) or
    functions, which replace the next responses. `issued` lists the session tokens, `expired` is a set of them, and `used` has (S3 request, token)."""

    def __init__(self, address, s3, folder, certificate=None):
        assert address.startswith("127.")
        self.s3, self.token_file = s3, folder / "identity-token"
        self.lifetime_s, self.clock_s, self.rights = 3600, 0, KEY
        self.requests, self.faults, self.issued, self.expired, self.used = [], [], [], set(), []
        self.rotate_token()
        self.server = http.server.ThreadingHTTPServer((address, 0), type("Handler", (IdentityHandler,), {"identity": self}))
        self.server.daemon_threads = True
        self.host = f"{address}:{self.server.server_port}"
        self.url = f"http{'s' if certificate else ''}://{self.host}"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate["cert"], certificate["key"])
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        s3.server.RequestHandlerClass.check_signature = lambda handler: self.authenticate(handler)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def env(self, kind):
        """Every endpoint variable is always set, so that no test can reach a real service, whatever the agent selects."""
        endpoints = {"AWS_ENDPOINT_URL_S3": self.s3.url, "AWS_ENDPOINT_URL_STS": self.url, "AWS_EC2_METADATA_SERVICE_ENDPOINT": self.url,
                     "GCE_METADATA_HOST": self.host, "AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": ""}
        return endpoints | {
            None: {},
            "web-identity": {"AWS_ROLE_ARN": ROLE, "AWS_WEB_IDENTITY_TOKEN_FILE": str(self.token_file)},
            "container": {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{self.url}/v1/credentials", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(self.token_file)},
            "ec2": {"USHER_S3_IDENTITY": "ec2"},
            "gke": {"USHER_S3_IDENTITY": "gke"}}[kind]

    def rotate_token(self):
        self.token = f"eyJ{time.monotonic_ns()}.a+b/c=&d.signature"
        self.token_file.write_text(self.token + "\n")

    def issue(self, now):
        number = len(self.issued)
        self.issued.append(f"session-token/{number}+=")
        self.s3.secrets[f"ASIA{number}"] = f"temporary-secret/{number}"
        return {"AccessKeyId": f"ASIA{number}", "SecretAccessKey": f"temporary-secret/{number}", "Token": self.issued[-1],
                "Expiration": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now + self.lifetime_s))}

    def authenticate(self, handler):
        is_bearer = handler.headers.get("Authorization", "").startswith("Bearer ")
        if is_bearer:
            token = handler.headers["Authorization"].removeprefix("Bearer ")
            self.check_google_headers(handler)
        else:
            key, token = Handler.check_signature(handler), handler.headers["x-amz-security-token"]
            if not key.startswith("ASIA"):
                return key
            if token != self.issued[int(key[4:])]:
                raise Refusal(400, "InvalidToken", "The provided token is malformed or otherwise invalid.")
        if token in self.expired or token not in self.issued:
            raise Refusal(401, "AuthenticationRequired", "Authentication required.") if is_bearer else Refusal(400, "ExpiredToken", "The token has expired.")
        self.used.append((f"{handler.command} {handler.path}", token))
        return self.rights[0]

    def check_google_headers(self, handler):
        if any(name.lower().startswith("x-amz-") for name in handler.headers):
            raise Refusal(400, "ExcessHeaderValues", "Requests cannot specify both x-amz and x-goog headers.")
        if handler.headers["x-goog-if-generation-match"] == "0":
            if "upload" in handler.path.partition("?")[2]:
                raise Refusal(400, "NotImplemented", "Multipart uploads take no preconditions.")
            handler.check_condition(*handler.path.lstrip("/").split("/", 1))

    def close(self):
        self.server.shutdown()
        self.server.server_close()


class IdentityHandler(http.server.BaseHTTPRequestHandler):
    identity = None

    def log_message(self, *args):
        pass

    def sts(self, form, now):
        expected = {"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": ROLE, "RoleSessionName": "etcd-usher",
                    "WebIdentityToken": self.identity.token}
        if dict(urllib.parse.parse_qsl(form)) != expected or self.headers["Content-Type"] != "application/x-www-form-urlencoded":
            return 403, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Not authorized to perform sts:AssumeRoleWithWebIdentity</Message></Error>"
        fields = {name.replace("Token", "SessionToken"): value for name, value in self.identity.issue(now).items()}
        elements = "".join(f"\n  <{name}>{value}</{name}>" for name, value in fields.items())
        return 200, f'<AssumeRoleWithWebIdentityResponse xmlns="x"><Credentials>{elements}</Credentials></AssumeRoleWithWebIdentityResponse>'

    def route(self, body, now):
        identity, request = self.identity, (self.command, self.path)
        has_imds_token = self.headers["x-aws-ec2-metadata-token"] == IMDS_TOKEN
        if request == ("POST", "/"):
            return self.sts(body, now)
        if request == ("GET", "/v1/credentials") and self.headers["Authorization"] == identity.token:
            return 200, json.dumps(identity.issue(now))
        if request == ("PUT", "/latest/api/token") and 0 < int(self.headers.get("x-aws-ec2-metadata-token-ttl-seconds", 0)) <= 21600:
            return 200, IMDS_TOKEN
        if request == ("GET", ROLES) and has_imds_token:
            return 200, "node-role"
        if request == ("GET", ROLES + "node-role") and has_imds_token:
            return 200, json.dumps({"Code": "Success", "Type": "AWS-HMAC", **identity.issue(now)}, indent=2)
        if request == ("GET", "/computeMetadata/v1/instance/service-accounts/default/token") and self.headers["Metadata-Flavor"] == "Google":
            return 200, json.dumps({"access_token": identity.issue(now)["Token"], "expires_in": identity.lifetime_s, "token_type": "Bearer"})
        return 401, "Unauthorized"

    def respond(self):
        identity = self.identity
        body, now = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode(), int(time.time()) + identity.clock_s
        identity.requests.append(f"{self.command} {self.path}")
        fault = identity.faults.pop(0) if identity.faults else None
        status, text = fault() if callable(fault) else fault or self.route(body, now)
        try:
            self.send_response_only(status)
            self.send_header("Date", email.utils.formatdate(now, usegmt=True))
            self.send_header("Location", f"{identity.url}/redirected")
            self.send_header("Content-Length", str(len(text.encode())))
            self.end_headers()
            self.wfile.write(text.encode())
        except OSError:
            pass  # the client gave up

    do_GET = do_PUT = do_POST = respond
