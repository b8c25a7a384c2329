// Generates and compares the content of a spec's files.
import { parse, stringify } from 'yaml'
import type { Hash } from '../base/ids.ts'
import { type K3sConfig, renderK3sConfig } from '../k3s/config.ts'
import type { RegistriesSpec } from '../resources/file-spec.ts'
import { hasSecretSyntax } from '../secrets/references.ts'
import { textDigest } from '../text/text-digest.ts'

const HEADER = '# Written by Drover from the spec of the cluster; changes here are overwritten.'

/** Every string is quoted, because k3s reads YAML 1.1, where `no` and `0123` aren't text. */
export const renderRegistries = (registries: RegistriesSpec): string =>
  `${HEADER}\n${stringify(registries, (_key, value: unknown) => value ?? {}, {
    version: '1.1',
    defaultStringType: 'QUOTE_DOUBLE',
    defaultKeyType: 'PLAIN',
    sortMapEntries: true,
    lineWidth: 0,
  })}`

/** Renders the options that refer to a named secret, or returns null if there are none. */
export const renderSecretOptions = (config: K3sConfig): string | null => {
  const entries = Object.entries(config).filter(([, value]) => hasSecretSyntax(String(value)))
  return entries.length === 0 ? null : renderK3sConfig(Object.fromEntries(entries), HEADER)
}

/**
 * Chooses how secrets are substituted into a file. In YAML and JSON files, a secret stays a single string
 * whatever characters it contains.
 */
export const secretFormatOf = (path: string, content: string): 'yaml' | 'text' =>
  // If the whole file is one secret reference, the secret's value is written unchanged.
  !/^\$\{secret:[^}]+\}\s*$/.test(content) && /\.(?:ya?ml|json)$|kubeconfig$|\/kubelet\.conf\.d\//.test(path)
    ? 'yaml'
    : 'text'

const UNSET_VALUE = /^(?:|~|null|false)$/i

/**
 * Flattens `registries.yaml` to one line per value. A mirror without settings gets a line too, because
 * listing a registry turns on the embedded registry for it.
 */
const leafLines = (value: unknown, path: readonly string[]): readonly string[] => {
  const name = path.join(' ')
  const mirror = path.length === 2 && path[0] === 'mirrors' ? [name] : []
  if (typeof value !== 'object' || value === null)
    return UNSET_VALUE.test(String(value)) ? mirror : [`${name}: ${JSON.stringify(value)}`]
  return [...mirror, ...Object.entries(value).flatMap(([key, inner]) => leafLines(inner, [...path, key]))]
}

const canonicalText = (path: string, text: string): string => {
  if (!/\/registries\.ya?ml$/.test(path)) return text.trimEnd()
  try {
    const data: unknown = parse(text, { schema: 'failsafe', merge: true, logLevel: 'error' })
    return leafLines(data, []).toSorted().join('\n')
  } catch {
    return text
  }
}

/** True if two texts mean the same to k3s. Only `registries.yaml` is compared as parsed YAML. */
export const isSameContent = (path: string, a: string, b: string): boolean =>
  canonicalText(path, a) === canonicalText(path, b)

const SECRET_VALUE = /((?:pass\w{0,6}|token|secret|auth|key(?:-data)?)["']?[ \t]{0,9}[:=]).*/gi

/**
 * A digest by which a plan recognises a file that a host already has. Values that may be secrets are left
 * out, so that the digest can't be used to test guesses. Returns null if the text is a single word, which may
 * be a password.
 */
export const comparableDigest = (path: string, text: string): Hash | null =>
  /\s/.test(text.trim()) ? textDigest(canonicalText(path, text).replaceAll(SECRET_VALUE, '$1')) : null
