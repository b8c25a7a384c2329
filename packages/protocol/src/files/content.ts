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

/** How secrets are put into a file. In YAML and JSON any value stays one string. */
export const secretFormatOf = (path: string, content: string): 'yaml' | 'text' =>
  // A file that is one secret as a whole gets the value as it is.
  !/^\$\{secret:[^}]+\}\s*$/.test(content) && /\.(?:ya?ml|json)$|kubeconfig$|\/kubelet\.conf\.d\//.test(path)
    ? 'yaml'
    : 'text'

const UNSET = /^(?:|~|null|false)$/i

/** A mirror without settings counts, because it turns the embedded registry on for that name. */
const leafLines = (value: unknown, path: readonly string[]): readonly string[] => {
  const name = path.join(' ')
  const mirror = path.length === 2 && path[0] === 'mirrors' ? [name] : []
  if (typeof value !== 'object' || value === null)
    return UNSET.test(String(value)) ? mirror : [`${name}: ${JSON.stringify(value)}`]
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
 * A digest by which a plan recognises a file that a host already has. It leaves out values that may be
 * secrets, so that it can't be used to test guesses. Null for a single word, which may be a password.
 */
export const comparableDigest = (path: string, text: string): Hash | null =>
  /\s/.test(text.trim()) ? textDigest(canonicalText(path, text).replaceAll(SECRET_VALUE, '$1')) : null
