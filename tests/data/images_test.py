"""Compares the image reader with Pillow."""

import io
import os
import shutil
import struct
import zlib
from itertools import product

import numpy as np
from numpy.testing import assert_allclose, assert_array_equal
from PIL import Image, ImageOps

from support import RAW, ReaderTest

ORIENTATION = 0x0112
# (x offset, y offset, x step, y step) of each interlacing pass.
ADAM7 = [(0, 0, 8, 8), (4, 0, 8, 8), (0, 4, 4, 8), (2, 0, 4, 4),
         (0, 2, 2, 4), (1, 0, 2, 2), (0, 1, 1, 2)]


def encode(image, codec, **options):
    out = io.BytesIO()
    image.save(out, codec, **options)
    return out.getvalue()


def encode_png(samples, depth, color_type, interlaced, chunks):
    """Pillow reads every PNG variant but writes only a few."""
    data = b""
    for x, y, dx, dy in ADAM7 if interlaced else [(0, 0, 1, 1)]:
        for row in samples[y::dy, x::dx]:
            bits = row.reshape(-1, 1) >> np.arange(depth)[::-1] & 1
            data += b"\0" + np.packbits(bits).tobytes()
    height, width, _ = samples.shape
    header = struct.pack(">IIBBBBB", width, height, depth, color_type, 0, 0, interlaced)
    return b"\x89PNG\r\n\x1a\n" + b"".join(
        struct.pack(">I", len(x) - 4) + x + struct.pack(">I", zlib.crc32(x))
        for x in [b"IHDR" + header, *chunks, b"IDAT" + zlib.compress(data), b"IEND"])


class Images(ReaderTest):
    dataset = "image_folder"

    def noise(self, width=13, height=10, mode="RGB"):
        pixels = self.random.bytes(width * height * 4)
        if mode in ("RGBA", "LA", "CMYK", "I;16"):
            return Image.frombytes(mode, (width, height), pixels)
        return Image.frombytes("RGB", (width, height), pixels).convert(mode)

    def folder_with(self, content):
        name = self.random.bytes(8).hex()
        for split in "train", "test":
            self.write(f"{name}/{split}/a/0.png", content)
        return self.folder / name

    def assert_reads_as(self, content, expected, tolerance):
        data = self.load(self.folder_with(content), width=expected.width,
                         height=expected.height, gray=expected.mode == "L", **RAW)
        assert_allclose(np.rint(data.train.x[0].transpose(1, 2, 0) * 255),
                        np.atleast_3d(expected), atol=tolerance)

    def assert_like_pillow(self, content, tolerance=0):
        image = ImageOps.exif_transpose(Image.open(io.BytesIO(content)))
        if image.mode.startswith("I"):  # convert() would clip 16-bit gray.
            image = Image.fromarray(np.rint(np.array(image) / 257).astype("u1"))
        self.assert_reads_as(content, image.convert("RGB"), tolerance)
        self.assert_reads_as(content, image.convert("RGB").convert("L"), tolerance + 1)

    def test_every_png_variant(self):
        for color_type, channels, depths in [
                (0, 1, [1, 2, 4, 8, 16]), (2, 3, [8, 16]), (3, 1, [1, 2, 4, 8]),
                (4, 2, [8, 16]), (6, 4, [8, 16])]:
            for depth, interlaced, gamma in product(depths, [0, 1], [False, True]):
                chunks = [b"gAMA" + struct.pack(">I", 100_000)] if gamma else []
                if color_type == 3:
                    chunks += [b"PLTE" + self.random.bytes(3 << depth), b"tRNS\0"]
                samples = self.random.integers(0, 1 << depth, (10, 13, channels))
                with self.subTest(color_type=color_type, depth=depth):
                    self.assert_like_pillow(
                        encode_png(samples, depth, color_type, interlaced, chunks),
                        tolerance=int(depth == 16))

    def test_jpeg_webp_and_bmp(self):
        for codec, modes, variants in [
                ("JPEG", "L RGB CMYK", [dict(progressive=p, subsampling=s)
                                        for p, s in product([False, True], range(3))]),
                ("WEBP", "L RGB RGBA", [{}, dict(lossless=True)]),
                ("BMP", "1 L P RGB RGBA", [{}])]:
            for mode, options in product(modes.split(), variants):
                with self.subTest(codec=codec, mode=mode, **options):
                    self.assert_like_pillow(encode(self.noise(mode=mode), codec, **options),
                                            tolerance=2 if mode == "CMYK" else 0)

    def test_exif_orientations(self):
        for codec, orientation in product(["JPEG", "PNG", "WEBP"], range(1, 9)):
            exif = Image.Exif()
            exif[ORIENTATION] = orientation
            with self.subTest(codec=codec, orientation=orientation):
                self.assert_like_pillow(encode(self.noise(), codec, exif=exif))

    def test_resize_and_center_crop(self):
        for original, resized, box in [
                ((200, 150), (21, 16), (2, 0, 18, 16)), ((31, 90), (10, 29), (0, 10, 10, 18)),
                ((5, 4), (20, 16), (2, 0, 18, 16)), ((11, 8), (11, 8), (2, 0, 10, 8)),
                ((1, 1), (4, 4), (0, 0, 4, 4)), ((9, 36), (1, 4), (0, 0, 1, 4))]:
            for codec, mode in product(["PNG", "JPEG"], ["RGB", "L"]):
                content = encode(self.noise(*original, mode), codec)
                image = Image.open(io.BytesIO(content))
                with self.subTest(original=original, codec=codec, mode=mode):
                    self.assert_reads_as(
                        content, image.resize(resized, Image.Resampling.BILINEAR).crop(box), 1)

    def test_corrupt_files_are_refused(self):
        image = self.noise(64, 64)
        files = [encode(image, x) for x in ["JPEG", "PNG", "BMP", "WEBP"]]
        jpeg, png = files[:2]
        stray_bytes = jpeg.replace(b"\xff\xdb", b"abc\xff\xdb", 1)
        self.assertIn("may be corrupt", self.load(self.folder_with(stray_bytes)).warnings)
        files += [stray_bytes, encode(image, "JPEG", progressive=True)]
        corrupt = [x[:size] for x in files for size in [0, 20, len(x) // 2, -30]]
        corrupt += [b"text", jpeg[:1000] + jpeg[2000:], png[:500] + b"xx" + png[502:],
                    encode(image, "TIFF")]
        for content in corrupt:
            with self.subTest(start=content[:4], size=len(content)):
                self.assert_refused(self.folder_with(content), "a/0.png: cannot decode")

    def test_lost_precision_is_reported_also_from_the_cache(self):
        folder = self.folder_with(encode(self.noise(mode="I;16"), "PNG"))
        for _ in range(2):
            self.assertIn("rounded to 8 bits", self.load(folder).warnings)

    def test_every_entry_is_used_or_reported(self):
        reported = ["train/a/scan.tiff", "train/a/._0.png", "train/loose.png"]
        for name in ["train/a/0.png", "train/a/more/1.JPEG", "train/b/0.bmp",
                     "valid/b/0.webp", "extra/a/0.png", *reported]:
            self.write(name, encode(self.noise(), "PNG"))
        data = self.load(self.folder)
        self.assertEqual((data.train.y, data.test.y), ([0, 0, 1], [1]))
        for name in "extra", "train/a/more", *reported:
            self.assertIn(f'"{name}"', data.warnings)
        (self.folder / "valid/b").rename(self.folder / "valid/c")
        self.assert_refused(self.folder, 'labels "c" do not occur')
        (self.folder / "train/empty").mkdir()
        self.assert_refused(self.folder, "empty: class folder has no")
        (self.folder / "train/a/loop").symlink_to("..")
        self.assert_refused(self.folder, "symbolic link")

    def test_train_can_be_a_class(self):
        for name in "bus/0.png", "train/0.png":
            self.write(name, encode(self.noise(), "PNG"))
        self.assertEqual(self.load(self.folder).class_names, ["bus", "train"])

    def test_digest_follows_content_and_is_cached(self):
        def cache_times():
            return {x: x.stat().st_mtime_ns for x in self.cache.glob("caps/*")}

        folder = self.folder_with(encode(self.noise(), "BMP"))
        first = self.load(folder).train
        copy = shutil.copytree(folder, self.folder / "copy")
        self.assertEqual(self.load(copy).train.digest, first.digest)
        for path in cache_times():
            os.utime(path, ns=(0, 0))
        cached = self.load(folder).train
        self.assertEqual(set(cache_times().values()), {0})
        self.assertEqual(cached.digest, first.digest)
        assert_array_equal(cached.x, first.x)
        # The same size and modification time, but other pixels.
        self.write(folder / "train/a/0.png", encode(self.noise(), "BMP"))
        shutil.copystat(copy / "train/a/0.png", folder / "train/a/0.png")
        self.assertNotEqual(self.load(folder).train.digest, first.digest)
