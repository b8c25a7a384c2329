// What a template needs from the coordinator: a k3s release, and shared secrets.
import { normalizeSpec } from '../spec/normalize/normalize-spec.ts'
import { readYaml } from '../spec/parse/read-yaml.ts'
import { versionAliasIn, type VersionAliasQuery } from '../spec/release/version-alias.ts'
import type { Template } from './parse-template.ts'

/** Returns a valid template's k3s release, or the query that resolves its alias. */
export const versionQueryOf = ({ text }: Template): string | VersionAliasQuery => {
  const { value } = normalizeSpec(readYaml(text).source)
  return versionAliasIn(value) ?? (value as { readonly k3s: { readonly version: string } }).k3s.version
}

const REFERENCE = /\$\{secret:((?:[\w.-]|\$\{[^{}]*\})+)\}/g

/** Returns those of `names` that a template may refer to. A placeholder in a reference may stand for anything. */
export const secretNamesIn = ({ text, files }: Template, names: readonly string[]): readonly string[] => {
  const patterns = [...[text, ...Object.values(files)].join('\n').matchAll(REFERENCE)].map(([, name = '']) =>
    name.split(/\$\{[^{}]*\}/),
  )
  const matches = (name: string, [first = '', ...rest]: readonly string[]): boolean =>
    rest.length === 0 ? name === first : name.startsWith(first) && name.endsWith(rest.at(-1) ?? '')
  return names.filter((name) => patterns.some((parts) => matches(name, parts)))
}
