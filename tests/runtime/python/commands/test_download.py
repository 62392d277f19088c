"""`caps_runtime download` against a local HTTP server."""

import hashlib
import io
import re
import ssl
import subprocess
import tarfile
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from fashion_files import official_files

LABELS = "t10k-labels-idx1-ubyte.gz"
IMAGES = "train-images-idx3-ubyte.gz"
TEXT = b"To be, or not to be, that is the question.\n" * 50


class Handler(BaseHTTPRequestHandler):
    """Serves by file name. The directories `moved` and `cut` redirect and truncate."""

    def do_GET(self):
        self.server.requests.append(self.path)
        folder, name = self.path.split("/")[-2:]
        content = self.server.files.get(name)
        if content is None:
            return self.send_error(404)
        self.send_response(302 if folder == "moved" else 200)
        self.send_header("Location", f"/{name}")
        self.send_header("Content-Length", str(0 if folder == "moved" else len(content)))
        self.end_headers()
        if folder != "moved":
            self.wfile.write(content[:100] if folder == "cut" else content)

    def log_message(self, *_):
        pass


@contextmanager
def serve(files, tls=None):
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        server.files, server.requests = files, []
        server.url = f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        try:
            yield server
        finally:
            server.shutdown()


@pytest.fixture
def user(sandbox):
    """A sandbox with an empty cache and no proxy."""
    unwanted = re.compile(r".*_proxy|CAPS_DATA_DIR|SSL_CERT_FILE", re.IGNORECASE)
    kept = {
        name: value for name, value in sandbox.environment.items() if not unwanted.fullmatch(name)
    }
    sandbox.environment = {**kept, "XDG_CACHE_HOME": str(sandbox.path / "cache")}
    sandbox.datasets = sandbox.path / "cache/caps/datasets"
    return sandbox


def contents(folder):
    return {file.name: file.read_bytes() for file in folder.iterdir()}


def accept(content):
    """Returns the option that makes `download` accept `content` in place of an official file."""
    return f"--sha256={hashlib.sha256(content).hexdigest()}"


def test_official_files_pass_and_only_corrupt_ones_are_fetched_again(user):
    folder = user.datasets / "fashion_mnist"
    with serve(official_files()) as server:
        user.command("download", "fashion_mnist", f"--mirror={server.url}/moved/")
        assert contents(folder) == server.files
        (folder / LABELS).write_bytes(b"corrupt")
        server.requests.clear()
        user.command("download", "fashion_mnist", f"--mirror={server.url}")
        assert server.requests == [f"/{LABELS}"]
        assert contents(folder) == server.files


def test_one_attempt_names_the_checksums_of_all_copied_files(user):
    folder = user.datasets / "fashion_mnist"
    folder.mkdir(parents=True)
    for name in official_files():
        (folder / name).write_text(name)
    download = "download", "fashion_mnist", "--mirror=."
    checksums = re.findall(r"--sha256 (\w+)", user.command(*download, code=3))
    user.command(*download, *(f"--sha256={checksum}" for checksum in checksums))


def test_a_folder_can_be_the_mirror(user, tmp_path):
    (tmp_path / "mirror").mkdir()
    for name, content in official_files().items():
        (tmp_path / "mirror" / name).write_bytes(content)
    user.command("download", "fashion_mnist", f"--mirror={tmp_path / 'mirror'}")
    assert contents(user.datasets / "fashion_mnist") == official_files()


def test_failed_downloads_leave_no_file(user):
    with serve({LABELS: b"x" * 1000}) as server:
        wrong = user.command("download", "mnist", f"--mirror={server.url}", code=3)
        assert f"has SHA-256 {hashlib.sha256(b'x' * 1000).hexdigest()}, expected f7ae60f9" in wrong
        cut = user.command("download", "mnist", f"--mirror={server.url}/cut", code=3)
        assert f"cannot download {server.url}/cut/{LABELS}" in cut
        assert "404" in user.command("download", "cifar100", f"--mirror={server.url}", code=3)
    assert not contents(user.datasets / "mnist")


def test_the_official_site_is_reached_through_a_proxy(user):
    with serve({}) as proxy:
        user.environment["http_proxy"] = proxy.url
        output = user.command("download", "fashion_mnist", code=3)
    site = "http://fashion-mnist.s3-website.eu-central-1.amazonaws.com"
    assert proxy.requests == [f"{site}/{LABELS}"]
    assert f"{IMAGES} from {site} to {user.datasets}/fashion_mnist" in output


def test_https_needs_a_trusted_certificate(user):
    key, certificate = user.path / "key.pem", user.path / "certificate.pem"
    request = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=test"
    names = ["-addext", "subjectAltName=IP:127.0.0.1"]
    subprocess.check_call([*request.split(), *names, "-keyout", key, "-out", certificate])
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    with serve({"input.txt": TEXT}, tls) as server:
        download = ["download", "tiny_shakespeare", f"--mirror={server.url}", accept(TEXT)]
        assert "certificate" in user.command(*download, code=3)
        user.environment["SSL_CERT_FILE"] = str(certificate)
        user.command(*download)
    (user.path / "text.toml").write_text(
        'nodes.count = 2\ndata = {name = "tiny_shakespeare", context_length = 4}\n'
        'model = {name = "gpt", layers = 1, heads = 1, width = 4}\ntraining.batch_size = 4\n'
    )
    assert "tiny_shakespeare" in user.command("check", "text.toml")


def test_following_the_offline_instructions_installs_an_archive(user):
    user.environment["CAPS_DATA_DIR"] = "my data"
    (user.path / "cifar.toml").write_text('data.name = "cifar10"\n')
    error = user.command("check", "cifar.toml", code=3)
    command, file, folder = re.search(
        r"run 'caps_runtime (.*)'; .* copy (\S+) from https://\S+ to (.*)", error
    ).groups()
    archive = user.path / folder / file
    archive.parent.mkdir(parents=True)
    with tarfile.open(archive, "w:gz") as tar:
        member = tarfile.TarInfo("cifar-10-batches-bin/data_batch_1.bin")
        # A record of CIFAR-10 is a label byte and 3 x 32 x 32 pixels.
        member.size = 2 * 3073
        tar.addfile(member, io.BytesIO(bytes(member.size)))
    user.command(*command.split(), accept(archive.read_bytes()), "--mirror=file:///nowhere")
    assert set(contents(archive.parent)) == {file, "data_batch_1.bin"}
    assert "data_batch_1.bin' has 2 images" in user.command("check", "cifar.toml", code=3)
