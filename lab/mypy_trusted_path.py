# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A mypy plugin that rejects ``Any`` as the argument for a ``TrustedPath`` parameter.

Module arguments and JSON have the type ``Any``, which mypy accepts for every parameter. These are the values that have
to be checked before root uses them as paths.
"""

from __future__ import annotations

import typing as t

from mypy.errorcodes import ErrorCode
from mypy.plugin import FunctionSigContext, MethodSigContext, Plugin
from mypy.types import AnyType, FunctionLike, Instance, Type, UnionType, get_proper_type

UNCHECKED_PATH = ErrorCode("unchecked-path", "A value of type Any is used as a TrustedPath", "General")
_HOST_CODE = "ansible_collections.evnode.sequencer_ha.plugins.module_utils."
_TRUSTED_PATH = f"{_HOST_CODE}_system.trusted_path.TrustedPath"


def _contains(type_: Type, matches: t.Callable[[Type], bool]) -> bool:
    """Return whether a type matches, or one of its alternatives or element types."""
    proper = get_proper_type(type_)
    inner = proper.items if isinstance(proper, UnionType) else proper.args if isinstance(proper, Instance) else ()
    return matches(proper) or any(_contains(item, matches) for item in inner)


def _is_trusted_path(type_: Type) -> bool:
    proper = get_proper_type(type_)
    return isinstance(proper, Instance) and proper.type.fullname == _TRUSTED_PATH


def _is_any(type_: Type) -> bool:
    return isinstance(get_proper_type(type_), AnyType)


def _check_arguments(context: FunctionSigContext | MethodSigContext) -> FunctionLike:
    signature = context.default_signature
    for expected, arguments in zip(signature.arg_types, context.args, strict=False):
        for argument in arguments if _contains(expected, _is_trusted_path) else ():
            if _contains(context.api.get_expression_type(argument), _is_any):
                message = "Argument of type Any for a TrustedPath; use require_trusted() or with_account()"
                context.api.fail(message, argument, code=UNCHECKED_PATH)
    return signature


class TrustedPathPlugin(Plugin):
    def get_function_signature_hook(self, fullname: str) -> t.Callable[[FunctionSigContext], FunctionLike] | None:
        return _check_arguments if fullname.startswith(_HOST_CODE) else None

    def get_method_signature_hook(self, fullname: str) -> t.Callable[[MethodSigContext], FunctionLike] | None:
        return _check_arguments if fullname.startswith(_HOST_CODE) else None


def plugin(_version: str) -> type[Plugin]:
    return TrustedPathPlugin
