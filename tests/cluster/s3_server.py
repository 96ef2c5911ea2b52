"""A stand-in for S3 that checks signatures (AWS Signature Version 4) and rights, keeps objects in memory, and fails as it is told to. Also a program:
`s3_server.py ADDRESS:PORT BUCKET` serves until it is ended, with the keys of a KEY below."""
import base64
import datetime
import email.utils
import hashlib
import hmac
import http.server
import re
import socket
import ssl
import sys
import threading
import time
import urllib.parse
from xml.sax.saxutils import escape

KEY, WRITER = ("AKIAREADER", "secret/of+the+reader"), ("AKIAWRITER", "secret/of+the+writer")
OWNER = ("AKIAOWNER", "secret/of+the+owner")
RIGHTS = {KEY[0]: {"PutObject", "AbortMultipartUpload", "GetObject", "ListBucket"}, WRITER[0]: {"PutObject", "AbortMultipartUpload"}}
RIGHTS[OWNER[0]] = RIGHTS[KEY[0]] | {"DeleteObject"}
MOST_SKEW_S = 15 * 60


class Refusal(Exception):
    def __init__(self, status, code, message, more="", headers=()):
        super().__init__(code)
        self.status, self.code, self.message, self.more, self.headers = status, code, message, more, dict(headers)


def encode(text, kept=""):
    return urllib.parse.quote(text, safe="-._~" + kept)


def sign(secret, date, region, to_sign):
    key = ("AWS4" + secret).encode()
    for word in (date, region, "s3", "aws4_request"):
        key = hmac.new(key, word.encode(), hashlib.sha256).digest()
    return hmac.new(key, to_sign.encode(), hashlib.sha256).hexdigest()


class S3Server:
    """`objects` is bucket -> name -> bytes. What a test may set at any time: `clock_s`, how far its clock is ahead; `region`; `refuse`, a Refusal for everything;
    `room`, the bytes that still fit; `stall_after` and `cut_after`, of a body; `bytes_a_second`; `page`, names in one list; `locks`, as a
    bucket with Object Lock; `faults`, a list of (pattern, action) that each hit the first request whose "METHOD PATH" matches, where an action is a
    Refusal or a function of the handler that replaces its response; `buffers`, like a proxy that reads the body before anything is checked; `domain`,
    to accept only BUCKET.DOMAIN as the host; `encryption`, the (type, KMS key) that the bucket policy requires; `list_version`; `modified`, name -> time."""

    def __init__(self, address, port=0, buckets=("backups",), certificate=None):
        self.objects = {bucket: {} for bucket in buckets}
        self.uploads, self.requests, self.secrets = {}, [], dict((KEY, WRITER, OWNER))
        self.clock_s, self.region, self.page, self.knows_conditions, self.locks = 0, "us-east-1", 1000, True, False
        self.refuse = self.room = self.stall_after = self.cut_after = self.bytes_a_second = None
        self.faults, self.buffers, self.domain, self.encryption, self.list_version, self.modified = [], False, None, None, 2, {}
        self.connections = 0
        self.lock, self.ends, self.stands = threading.Lock(), threading.Event(), 0
        self.server = http.server.ThreadingHTTPServer((address, port), type("Handler", (Handler,), {"s3": self}))
        self.server.daemon_threads = True
        self.url = f"http{'s' if certificate else ''}://{address}:{self.server.server_port}"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate["cert"], certificate["key"])
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def env(self, key=WRITER):
        return {"AWS_ENDPOINT_URL_S3": self.url, "AWS_ACCESS_KEY_ID": key[0], "AWS_SECRET_ACCESS_KEY": key[1]}

    def stand_still(self):
        self.stands += 1
        self.ends.wait()

    def go_on(self):
        self.stall_after = None
        self.ends.set()

    def close(self):
        self.ends.set()
        self.server.shutdown()
        self.server.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True  # on a reused connection, each response would wait for a delayed ACK
    s3 = body = None

    def setup(self):
        self.s3.connections += 1
        super().setup()

    def log_message(self, *args):
        pass

    def date_time_string(self, timestamp=None):
        return email.utils.formatdate(time.time() + self.s3.clock_s, usegmt=True)

    # -- who asks --
    def check_signature(self):
        found = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\d+)/([^/]+)/s3/aws4_request, ?SignedHeaders=([^,]+), ?Signature=([0-9a-f]{64})",
                             self.headers.get("Authorization", ""))
        if not found:
            raise Refusal(403, "AccessDenied", "Anonymous access is forbidden")
        key, date, region, names, signature = found.groups()
        if key not in self.s3.secrets:
            raise Refusal(403, "InvalidAccessKeyId", "The AWS Access Key Id you provided does not exist in our records.")
        sent = datetime.datetime.strptime(self.headers["x-amz-date"], "%Y%m%dT%H%M%SZ").replace(tzinfo=datetime.timezone.utc).timestamp()
        if abs(sent - time.time() - self.s3.clock_s) > MOST_SKEW_S:
            raise Refusal(403, "RequestTimeTooSkewed", "The difference between the request time and the current time is too large.")
        if region != self.s3.region:
            raise Refusal(400, "AuthorizationHeaderMalformed", f"the region '{region}' is wrong; expecting '{self.s3.region}'", f"<Region>{self.s3.region}</Region>")
        names = names.split(";")
        missing = {"host"} | {name.lower() for name in self.headers if name.lower().startswith("x-amz-")} - set(names)
        if missing - set(names) or names != sorted(names):
            raise Refusal(403, "AccessDenied", f"There were headers present in the request which were not signed: {missing}")
        path, _, query = self.path.partition("?")
        pairs = sorted((encode(name), encode(value)) for name, value in urllib.parse.parse_qsl(query, keep_blank_values=True))
        headers = "".join(f"{name}:{' '.join(self.headers[name].split())}\n" for name in names)
        request = "\n".join([self.command, encode(urllib.parse.unquote(path), "/"), "&".join(f"{name}={value}" for name, value in pairs), headers, ";".join(names),
                             self.headers["x-amz-content-sha256"]])
        to_sign = "\n".join(["AWS4-HMAC-SHA256", self.headers["x-amz-date"], f"{date}/{region}/s3/aws4_request", hashlib.sha256(request.encode()).hexdigest()])
        if not hmac.compare_digest(sign(self.s3.secrets[key], date, region, to_sign), signature):
            raise Refusal(403, "SignatureDoesNotMatch", "The request signature we calculated does not match the signature you provided.")
        return key

    def check(self):
        """Everything that is known before the body. Returns bucket, name and query."""
        path, _, query = self.path.partition("?")
        if self.s3.domain:
            host = self.headers["Host"].rpartition(":")[0]
            if not host.endswith(f".{self.s3.domain}"):
                raise Refusal(403, "PathStyleDomainForbidden", "The bucket you are attempting to access must be addressed using a virtual-styled domain.")
            path = host.removesuffix(f".{self.s3.domain}") + path
        bucket, _, name = urllib.parse.unquote(path).lstrip("/").partition("/")
        query = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        action = {"GET": "GetObject" if name else "ListBucket", "PUT": "PutObject", "POST": "PutObject",
                  "DELETE": "AbortMultipartUpload" if "uploadId" in query else "DeleteObject"}[self.command]
        if self.s3.refuse:
            raise self.s3.refuse
        key = self.check_signature()
        if action not in RIGHTS[key]:
            raise Refusal(403, "AccessDenied", f"Access Denied: {action}")
        if bucket not in self.s3.objects:
            raise Refusal(404, "NoSuchBucket", "The specified bucket does not exist")
        if "If-None-Match" in self.headers:
            self.check_condition(bucket, name)
        if self.s3.locks and self.command == "PUT" and "Content-MD5" not in self.headers:
            raise Refusal(400, "InvalidRequest", "Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object requests with Object Lock parameters")
        self.check_encryption(self.command in ("PUT", "POST") and "uploadId" not in query)
        return bucket, name, query

    def check_encryption(self, begins_object):
        asked = self.headers["x-amz-server-side-encryption"], self.headers["x-amz-server-side-encryption-aws-kms-key-id"]
        if not begins_object and any(asked):
            raise Refusal(400, "InvalidArgument", "x-amz-server-side-encryption header is not supported for this operation.")
        if begins_object and self.s3.encryption and asked != self.s3.encryption:
            raise Refusal(403, "AccessDenied", "User: backup is not authorized to perform: s3:PutObject with an explicit deny in a resource-based policy")

    def check_condition(self, bucket, name):
        if not self.s3.knows_conditions:
            raise Refusal(501, "NotImplemented", "A header you provided implies functionality that is not implemented")
        if name in self.s3.objects[bucket]:
            raise Refusal(412, "PreconditionFailed", "At least one of the pre-conditions you specified did not hold")

    def handle_expect_100(self):
        try:
            if not self.s3.buffers:
                self.check()
        except Refusal as refusal:
            self.answer_refusal(refusal)
            return False
        return super().handle_expect_100()

    # -- what comes --
    def read_body(self):
        if self.body is not None:
            return self.body
        length, body = int(self.headers.get("Content-Length", 0)), bytearray()
        while len(body) < length:
            if self.s3.room is not None and len(body) > self.s3.room:
                raise Refusal(507, "XMinioStorageFull", "Storage backend has reached its minimum free drive threshold.")
            if self.s3.stall_after is not None and len(body) >= self.s3.stall_after:
                self.s3.stand_still()
            if self.s3.cut_after is not None and len(body) >= self.s3.cut_after:
                raise ConnectionError
            piece = self.rfile.read1(min(length - len(body), 64 * 1024))
            if not piece:
                raise ConnectionError  # the client went away
            body += piece
            if self.s3.bytes_a_second:
                time.sleep(len(piece) / self.s3.bytes_a_second)
        return bytes(body)

    # -- what goes --
    def answer(self, status, body=b"", headers=()):
        self.send_response(status)
        for name, value in dict(headers).items():
            self.send_header(name, value)
        if self.s3.encryption and status == 200:
            self.send_header("x-amz-server-side-encryption", self.s3.encryption[0])
        self.send_header("Content-Length", str(len(body)))
        if status >= 300:
            self.close_connection = True
            self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)

    def answer_refusal(self, refusal):
        text = (f'<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>{refusal.code}</Code><Message>{escape(refusal.message)}</Message>{refusal.more}'
                "<RequestId>4442587FB7D0A2F9</RequestId></Error>")
        self.answer(refusal.status, text.encode() if refusal.code else b"<html>no S3</html>", {"Content-Type": "application/xml", **refusal.headers})
        self.linger()

    def linger(self):
        """As Go's servers do (MinIO among them): who closes while the other side still writes may destroy the answer on its way."""
        self.wfile.flush()
        self.connection.shutdown(socket.SHUT_WR)
        self.connection.settimeout(0.5)
        try:
            while self.connection.recv(64 * 1024):
                pass
        except OSError:
            pass

    def take_fault(self):
        with self.s3.lock:
            found = [fault for fault in self.s3.faults if re.search(fault[0], f"{self.command} {self.path}")]
            return self.s3.faults.pop(self.s3.faults.index(found[0]))[1] if found else None

    def handle_one(self, act):
        self.s3.requests.append(f"{self.command} {self.path}")
        try:
            fault, self.body = self.take_fault(), None
            if fault or self.s3.buffers:
                self.body = self.read_body()
            if isinstance(fault, Refusal):
                raise fault
            if fault:
                fault(self)
            else:
                act(*self.check())
        except Refusal as refusal:
            self.answer_refusal(refusal)
        except KeyError:
            self.answer_refusal(Refusal(404, "NoSuchUpload", "The specified upload does not exist: it was aborted."))
        except (ConnectionError, ValueError, OSError):
            self.close_connection = True

    def put(self, bucket, name, query):
        if "Content-Length" not in self.headers:
            raise Refusal(411, "MissingContentLength", "You must provide the Content-Length HTTP header.")
        body = self.read_body()
        if "Content-MD5" in self.headers and base64.b64decode(self.headers["Content-MD5"]) != hashlib.md5(body).digest():
            raise Refusal(400, "BadDigest", "The Content-MD5 you specified did not match what we received.")
        tag = f'"{hashlib.md5(body).hexdigest()}"'
        if "uploadId" in query:
            self.s3.uploads[query["uploadId"]][int(query["partNumber"])] = body, tag
        else:
            self.keep(bucket, name, body)
        self.answer(200, headers={"ETag": tag})

    def keep(self, bucket, name, body):
        with self.s3.lock:
            if "If-None-Match" in self.headers:
                self.check_condition(bucket, name)
            self.s3.objects[bucket][name] = body

    def post(self, bucket, name, query):
        body = self.read_body().decode()
        if "uploads" in query:
            upload = f"up+load/{len(self.s3.uploads)}="
            self.s3.uploads[upload] = {}
            self.answer(200, f"<InitiateMultipartUploadResult><Key>{escape(name)}</Key><UploadId>{upload}</UploadId></InitiateMultipartUploadResult>".encode())
            return
        parts = self.s3.uploads[query["uploadId"]]
        if re.findall(r"<PartNumber>(\d+)</PartNumber><ETag>([^<]+)</ETag>", body) != [(str(number), tag) for number, (_, tag) in sorted(parts.items())]:
            raise Refusal(400, "InvalidPart", "One or more of the specified parts could not be found.")
        self.keep(bucket, name, b"".join(part for _, (part, _) in sorted(parts.items())))
        del self.s3.uploads[query["uploadId"]]
        self.answer(200, b"<CompleteMultipartUploadResult></CompleteMultipartUploadResult>")

    def get(self, bucket, name, query):
        if name:
            if name not in self.s3.objects[bucket]:
                raise Refusal(404, "NoSuchKey", "The specified key does not exist.")
            self.give(name, self.s3.objects[bucket][name], int(self.headers.get("Range", "bytes=0-")[6:-1]))
            return
        is_second = self.s3.list_version == 2 and query.get("list-type") == "2"
        prefix, after = query.get("prefix", ""), query.get("continuation-token" if is_second else "marker", "").removeprefix("after ")
        after = after or (query.get("start-after", "") if is_second else "")
        names = {prefix + "".join(each[len(prefix):].partition("/")[:2]) for each in self.s3.objects[bucket] if each.startswith(prefix)}
        names = sorted(each for each in names if each > after)
        page, more = names[:self.s3.page], len(names) > self.s3.page
        text = f"<Prefix>{escape(prefix)}</Prefix>" + "".join(self.describe(bucket, each) for each in page)
        if more and is_second:
            text += f"<NextContinuationToken>after {escape(page[-1])}</NextContinuationToken>"
        self.answer(200, f"<ListBucketResult><IsTruncated>{str(more).lower()}</IsTruncated>{text}</ListBucketResult>".encode())

    def describe(self, bucket, name):
        if name not in self.s3.objects[bucket]:
            return f"<CommonPrefixes><Prefix>{escape(name)}</Prefix></CommonPrefixes>"
        modified = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(self.s3.modified.get(name, 1)))
        return f"<Contents><Key>{escape(name)}</Key><LastModified>{modified}</LastModified><Size>{len(self.s3.objects[bucket][name])}</Size></Contents>"

    def give(self, name, body, start):
        headers = {"ETag": f'"{hashlib.md5(body).hexdigest()}"', "Last-Modified": email.utils.formatdate(self.s3.modified.get(name, 1), usegmt=True)}
        status, body = 206 if start else 200, body[start:]
        if self.s3.cut_after is None and self.s3.stall_after is None:
            self.answer(status, body, headers)
            return
        self.send_response(status)
        for header, value in {**headers, "Content-Length": str(len(body))}.items():
            self.send_header(header, value)
        self.end_headers()
        self.wfile.write(body[:self.s3.cut_after if self.s3.cut_after is not None else self.s3.stall_after])
        if self.s3.stall_after is not None:
            self.s3.stand_still()
        self.close_connection = True

    def delete(self, bucket, name, query):
        if "uploadId" in query:
            del self.s3.uploads[query["uploadId"]]
        else:
            self.s3.objects[bucket].pop(name, None)
        self.answer(204)

    def do_PUT(self):
        self.handle_one(self.put)

    def do_POST(self):
        self.handle_one(self.post)

    def do_GET(self):
        self.handle_one(self.get)

    def do_DELETE(self):
        self.handle_one(self.delete)


if __name__ == "__main__":
    host, _, at = sys.argv[1].rpartition(":")
    print(S3Server(host, int(at), sys.argv[2:]).url, flush=True)
    threading.Event().wait()
