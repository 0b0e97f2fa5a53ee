# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Use the API of a real AWX at CONTROLLER_HOST, as one of its users."""

from __future__ import annotations

import os
import secrets
import time
from typing import Any

import requests

from lab.errors import LabError
from lab.testkit.playbook import TIMEOUT_S

Object = dict[str, Any]


class User:
    def __init__(self, token: str) -> None:
        self._session = requests.Session()
        self._session.trust_env = False
        self._session.headers["Authorization"] = f"Bearer {token}"

    def send(self, method: str, path: str, **body: Any) -> requests.Response:
        url = f"{os.environ['CONTROLLER_HOST']}/api/v2/{path.removeprefix('/api/v2/')}"
        return self._session.request(method, url, json=body, timeout=300)

    def call(self, method: str, path: str, **body: Any) -> Object:
        response = self.send(method, path, **body)
        if not response.ok:
            raise LabError(f"{method} {path}: {response.status_code} {response.text}")
        return response.json() if response.content else {}

    def list_objects(self, path: str, **filters: object) -> list[Object]:
        query = "&".join(f"{key}={value}" for key, value in {"page_size": 200, **filters}.items())
        return list(self.call("GET", f"{path}?{query}")["results"])

    def find(self, path: str, **filters: object) -> Object:
        (found,) = self.list_objects(path, **filters)
        return found

    def wait_for(self, path: str, **filters: object) -> Object:
        """Return the first object that matches, once there is one."""
        deadline = time.monotonic() + TIMEOUT_S
        while not (found := self.list_objects(path, **filters)):
            if time.monotonic() > deadline:
                raise LabError(f"AWX has no {path} with {filters}")
            time.sleep(3)
        return found[0]

    def wait_for_end(self, job: Object) -> Object:
        """Return a job, and its output as ``text``."""
        self.wait_for("unified_jobs/", id=job["id"], finished__isnull="false")
        ended = self.call("GET", job["url"])
        for _attempt in range(100):
            if ended.get("event_processing_finished", True):
                break
            time.sleep(1)
            ended = self.call("GET", job["url"])
        has_output = "stdout" in ended["related"]
        return {**ended, "text": self.send("GET", f"{job['url']}stdout/?format=txt").text if has_output else ""}

    def add_user(self, name: str, team: Object) -> User:
        password = secrets.token_hex()
        user = self.call("POST", "users/", username=name, password=password)
        self.call("POST", team["related"]["users"], id=user["id"])
        with requests.Session() as session:
            session.trust_env = False
            url = f"{os.environ['CONTROLLER_HOST']}/api/v2/tokens/"
            return User(session.post(url, json={"scope": "write"}, auth=(name, password), timeout=300).json()["token"])
