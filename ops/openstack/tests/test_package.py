import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).parents[1]


def test_pip_installs_the_driver_and_nothing_else(tmp_path):
    source = shutil.copytree(HERE, tmp_path / "source", ignore=shutil.ignore_patterns("target"))
    pip = [sys.executable, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--no-compile"]
    subprocess.run([*pip, "--target", tmp_path / "site", source], check=True)
    installed = {file.name for file in (tmp_path / "site/mirach_cinder").iterdir()}
    assert installed == {file.name for file in (HERE / "mirach_cinder").glob("*.*")}
