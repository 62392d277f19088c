"""Compares the table reader with pandas."""

import csv
import unicodedata
from itertools import product

import numpy as np
import pandas as pd
from numpy.testing import assert_allclose, assert_array_equal

from saved_forms import saved_forms
from support import RAW, ReaderTest, standardize


class Tables(ReaderTest):
    dataset = "csv"

    def splits(self, train, test=None):
        self.write("data/test.csv", test or train)
        return self.write("data/train.csv", train).parent

    def assert_like_pandas(self, text, pandas_options, **options):
        folder = self.splits(text)
        frame = pd.read_csv(folder / "train.csv", **pandas_options)
        data = self.load(folder, **options, **RAW)
        assert_allclose(data.train.x, frame.iloc[:, :-1].astype(float), rtol=1e-12)
        assert_array_equal(data.train.y, pd.factorize(frame.iloc[:, -1], sort=True)[0])
        self.assertEqual(data.warnings, "")
        return data

    def test_dialects(self):
        labels = ["a,b;c", 'say "x"', "two\n\nlines", "é"]
        frame = pd.DataFrame({"a": self.random.normal(size=4), "b": [1e-30, 2, -3e9, 0],
                              "c": [True, False] * 2, "label": labels})
        for sep, newline, quoting, header, decimal in product(
                ",;\t| ", ["\n", "\r\n"], [csv.QUOTE_MINIMAL, csv.QUOTE_ALL],
                [True, False], ".,"):
            text = frame.to_csv(index=False, sep=sep, lineterminator=newline,
                                quoting=quoting, header=header, decimal=decimal)
            with self.subTest(text):
                data = self.assert_like_pandas(
                    text, dict(sep=sep, header=0 if header else None, decimal=decimal),
                    delimiter=sep, header=header, decimal=decimal)
                self.assertEqual(data.class_names, labels)

    def test_irregular_files(self):
        for text in ['\ufeff"a",y\n1,0\n2,1', "a,y\r1,0\r2,1\r", "\na,y\n\n1,0\n \n2,1\n\n",
                     "a, y\n +1.5 , no\n.5, yes\n", "a,y\n1,10\n2,9.0\n3,+9\n4,-1\n"]:
            self.assert_like_pandas(text, dict(skipinitialspace=True))
        self.assert_like_pandas(' a  b\ty\n  1   2 "p q" \n3\t\t4 r\n',
                                dict(sep=r"\s+"), delimiter=" ")

    def test_refuses_what_pandas_refuses(self):
        for text, message in [
                ("", "is empty"),
                ('a,y\n1,"p\nq"\n2,r,3\n', ":4: has 3 fields"),
                ('a,y\n1,p\n2,"q\n3,p\n', ":3: unclosed quote"),
                ("a,y\n1,p\n".encode("utf-16"), "UTF-8"),
                ("a,y\n1,é\n2,e\n".encode("latin-1"), "UTF-8")]:
            path = self.write("t.csv", text)
            self.assertRaises(ValueError, pd.read_csv, path)
            self.assert_refused(path, message)

    def test_refuses_where_pandas_guesses(self):
        for text, message in [
                ("a,y\n", "no complete rows"),
                ("a,y\r\n1,p\r\n2\r\n", ":3: has 1 fields"),
                ("a,y\n0,1,p\n", ":2: has 3 fields"),
                ('a,y\n"1"2,p\n', ":2: misplaced quote"),
                ("a,a,y\n1,2,p\n", "duplicate column"),
                (",a,y\n0,1,p\n0,2,q\n", '"Unnamed: 0" to data.drop_columns'),
                ("a|y\n1|p\n", "data.delimiter"),
                ("kg, net;y\n1,5;p\n", ":1: the delimiter is ambiguous"),
                ('a,y\n"1,500",p\n2,q\n', ":2: a: expected a number, found '1,500', which may"),
                ("a,y\n1\n2,p\n3,q\n4,p\n", ":2: has 1 fields"),
                ("a,y\n1,0\n2,\n3,1\n", ":3: y: missing label"),
                ("a,y\n1,p\nNA,q\n", ":3: a: missing value"),
                ("a,y\n1,p\ninf,q\n", ":3: a: expected a finite number"),
                ("a,y\n1,p\n0x1,q\n", ":3: a: expected a number")]:
            path = self.write("t.csv", text)
            pd.read_csv(path)
            self.assert_refused(path, message)

    def test_saved_forms_give_the_clean_result(self):
        frame = pd.DataFrame({"a": self.random.normal(size=12).round(4), "city": [*"bca"] * 4,
                              "user": range(12), "y": ["no", "yes"] * 6})
        options = dict(label="y", categorical=["city"], client_id="user")
        clean = self.load(self.splits(frame.to_csv(index=False)), **options)
        for name, text in saved_forms(frame.astype({"user": float})).items():
            for test in text, frame.to_csv(index=False):
                with self.subTest(name):
                    data = self.load(self.splits(text, test), **options)
                    self.assertEqual(data.train.digest, clean.train.digest)
                    self.assertEqual(data.test.digest, clean.test.digest)
                    self.assertEqual(data.warnings, "")

    def test_spaces_and_unicode_forms_make_no_difference(self):
        def classes(labels, **options):
            text = "a,b,y\n" + "".join(f'1,"{label}","{label}"\n' for label in labels)
            data = self.load(self.splits(text), categorical=["b"], **options)
            self.assertEqual(data.columns[1].categories, data.class_names)
            return data.class_names

        self.assertEqual(classes(["no", " no", "no\xa0", "\u3000no\u200b"]), ["no"])
        self.assertEqual(classes(["no", "no "], spellings="exact"), ["no", "no "])
        self.assertEqual(classes(["No", "no", "ÉTÉ", "e\u0301té"], spellings="ignore_case"),
                         ["no", "été"])
        # Letters with accents in any order, Hangul, and characters that never compose.
        alphabet = [*"aeoAuéệåÅωᾴガかक़가각", *"\u0301\u0302\u0323\u0328\u0345\u3099\u093c",
                    *"\u1100\u1161\u11a8\u212b\u0b47\u0b3e\u0344"]
        labels = ["".join(self.random.choice(alphabet, size=4)) for _ in range(300)]
        self.assertEqual(classes(labels, spellings="match_case"),
                         sorted({unicodedata.normalize("NFC", label) for label in labels}))

    def test_case_is_ambiguous_unless_declared(self):
        for first, second in ("no", "No"), ("été", "ÉTÉ"), ("new york", "new\xa0 york"):
            folder = self.splits(f"a,y\n1,{first}\n2,{second}\n3,x\n")
            self.assert_refused(folder, f'train.csv:3: y: the labels "{first}" and')
            self.assertEqual(len(self.load(folder, classes=3).class_names), 3)
        folder = self.splits("g,y\nAa,0\nAA,1\n", "g,y\naa,0\n")
        self.assert_refused(folder, 'the categories "Aa" and "AA"', categorical=["g"])
        folder = self.splits("g,y\nx,0\nz,1\n", "g,y\nX,0\n")
        self.assert_refused(folder, 'test.csv:2: g: the categories "x" and "X"', categorical=["g"])

    def test_a_point_between_semicolons_may_group_thousands(self):
        folder = self.splits("a;y\n950;p\n1.200;q\n")
        self.assert_refused(folder, "train.csv:3: a: '1.200' may have a thousands separator")
        assert_allclose(self.load(folder, delimiter=";", **RAW).train.x.ravel(), [950, 1.2])
        folder = self.splits("a;y\n0.5;p\n1.200;q\n")
        assert_allclose(self.load(folder, **RAW).train.x.ravel(), [0.5, 1.2])

    def test_an_error_value_is_no_class(self):
        for text in "<NA>", "#NV":
            folder = self.splits(f"a,y\n1,p\n2,{text}\n3,q\n")
            self.assert_refused(folder, f'train.csv:3: y: "{text}" seems to be a missing value')
            data = self.load(folder, missing="drop", missing_values=[text])
            self.assertEqual(data.class_names, ["p", "q"])

    def test_errors_about_huge_rows_are_short(self):
        for text, message in [
                ("," * 1_000_000, ":1: a row may have at most 1000000 fields"),
                ("a,y\n" + "x" * 10**6 + ",p\n1,q\n", "xxx...'"),
                ("x" * 10**6 + ",y\nNA,p\n", "xxx...: missing value")]:
            error = self.request(self.splits(text), {}).error
            self.assertIn(message, error)
            self.assertLess(len(error), 500)

    def test_encodings_and_missing_values(self):
        folder = self.splits(
            "\tage\ty\tcity\n0\t20\tp\tb\n1\t\tq\ta\n2\t31\tq\ta\n3\t70\tp\t\n4\t9\t\ta\n",
            "city\tage\ty\nb\t?\tp\nc\t25\tq\na\t30\tp\n")
        for policy in "drop", "mean", "median":
            train, test = (
                pd.read_csv(folder / name, sep="\t", na_values="?")
                .dropna(subset=None if policy == "drop" else "y").fillna({"city": ""})
                for name in ["train.csv", "test.csv"])
            fill = train.age.median() if policy == "median" else train.age.mean()
            cities = pd.CategoricalDtype(sorted(set(train.city)))
            train, test = (
                np.column_stack([frame.age.fillna(fill), pd.get_dummies(frame.city.astype(cities))])
                for frame in [train, test])
            data = self.load(folder, delimiter="\t", label="y", missing=policy,
                             drop_columns=["Unnamed: 0"], categorical=["city"])
            assert_allclose(data.train.x, standardize(train, train), atol=1e-12)
            assert_allclose(data.test.x, standardize(test, train), atol=1e-12)
            for message in f"dropped {5 - len(train)} of 5", 'zeros: "c"':
                self.assertIn(message, data.notes)
            self.assertEqual(data.warnings, "")

    def test_held_out_rows_do_not_leak(self):
        path = self.write("t.csv", "a,y\n" + "".join(f"{2**row},{row % 2}\n" for row in range(20)))
        data = self.load(path, **RAW)
        assert_allclose(data.columns[0].fill, data.train.x.mean())
        assert_allclose(self.load(path).std, data.train.x.std())

    def test_suspect_tables_are_reported(self):
        for text, message in [
                ("1.5,2.5,0\n3,4,1\n5,6,0\n", "data.header = false"),
                ("0,1\n1,0\n2,1\n", "data.header = false"),
                ('a,y\n1,"no\n2,yes\n3,no"\n4,yes\n', "on line 2 seems to enclose"),
                ("id,a,y\n" + "".join(f"{row},1,{row // 6}\n" for row in range(12)), "row index"),
                ("id,a,y\n" + "".join(f"{-row}.0,1,{row // 6}\n" for row in range(12)),
                 "row index"),
                ("X,a,y\n" + "".join(f"{row * 5 % 12},1,{row % 2}\n" for row in range(12)),
                 "row index"),
                ("a,y\n" + "".join(f"1,{row + 5}\n" for row in range(30)), "data.regression"),
                ("a,y\n" + "1,p\n2,q\n" * 10 + "30,Total\n", "if it holds totals, remove line 22"),
                ("a,y\n1,0\n2,1\n3,-\n", "mix numbers and text")]:
            self.assertIn(message, self.load(self.splits(text)).warnings)
        train = "a,y\n1,no\n2,yes\n"
        self.write("data/val.csv", train)
        self.assertIn('skipped "val.csv"', self.load(self.splits(train)).notes)
        self.assert_refused(self.splits(train, "a,y\n1,no.\n"), 'test.csv: the labels "no."')
        self.assert_refused(self.splits(train, "b,y\n1,no\n"), 'the column "b"')
        for key in "drop_columns", "categorical":
            self.assert_refused(self.splits(train), "no column 'typo'", **{key: ["typo"]})
