// What a template refers to, read without rendering it: a k3s release, shared secrets, labels and add-ons.
import { normalizeSpec } from '../spec/normalize/normalize-spec.ts'
import { normalizeBoolean } from '../spec/normalize/shorthands.ts'
import { readYaml } from '../spec/parse/read-yaml.ts'
import { versionAliasIn, type VersionAliasQuery } from '../spec/release/version-alias.ts'
import type { Template } from './parse-template.ts'
import { fillPlaceholders, labelKeysOf, placeholdersIn, type TemplateHost } from './placeholders.ts'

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

/** Returns the keys of the labels that these top-level fields read, also in the files that they name. */
export const labelKeysIn = ({ text, files }: Template, fields: readonly string[]): readonly string[] => {
  const spec = normalizeSpec(readYaml(text).source).value as Readonly<Record<string, unknown>>
  const written = JSON.stringify(fields.map((field) => spec[field]))
  const named = Object.entries(files).flatMap(([name, content]) => (written.includes(name) ? content : []))
  return labelKeysOf([written, ...named].flatMap(placeholdersIn))
}

type AddonEntry = { readonly name: string; readonly managed: boolean }

/** Returns a function that lists a valid template's add-ons for a host. The template is parsed only once. */
export const createAddonReader = ({ text }: Template): ((host: TemplateHost) => readonly AddonEntry[]) => {
  const { value } = normalizeSpec(readYaml(text).source)
  const { addons = [] } = value as { readonly addons?: readonly Record<keyof AddonEntry, unknown>[] }
  return (host) =>
    addons.map(({ name, managed }) => ({
      name: fillPlaceholders(String(name), host),
      managed: normalizeBoolean(fillPlaceholders(String(managed), host)) !== false,
    }))
}

/** Returns the networks of a valid template's `firewall.admins`, or null if it has none or they differ by box. */
export const commonAdminsOf = ({ text }: Template): readonly string[] | null => {
  const { firewall } = normalizeSpec(readYaml(text).source).value as {
    readonly firewall?: { readonly admins?: readonly string[] }
  }
  const admins = firewall?.admins ?? null
  return placeholdersIn(JSON.stringify(admins)).length > 0 ? null : admins
}
