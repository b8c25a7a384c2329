// Extracts the secrets from the files of a k3s that is to be adopted, so that the rest of each file can go
// into a spec. This code runs on the k3s host.
import { parse } from 'yaml'
import { secretReference } from '../secrets/references.ts'
import { textDigest } from '../text/text-digest.ts'

/** A file's text with references in place of its secrets, and their values by name. */
export type ExtractedFile = { readonly content: string; readonly secrets: Readonly<Record<string, string>> }

/** The named secret for each k3s option whose value must not leave its host in the clear. */
export const SECRET_OF_OPTION: Readonly<Record<string, string>> = {
  'etcd-s3-access-key': 's3-access-key',
  'etcd-s3-proxy': 's3-proxy',
  'etcd-s3-secret-key': 's3-secret-key',
  'etcd-s3-session-token': 's3-session-token',
}

const MAX_NAME_LENGTH = 58

/** A name that had to be shortened or simplified ends in a digest, so that it stays unique. */
const secretNameOf = (text: string): string => {
  const name = text.replaceAll(/[:/]/g, '-')
  return /^[\w.-]+$/.test(name) && name.length <= MAX_NAME_LENGTH
    ? name
    : `${name.replaceAll(/[^\w.-]+/g, '-').slice(0, MAX_NAME_LENGTH - 9)}-${textDigest(text).slice(-8)}`
}

const escapeSecretReferences = (text: string): string => text.replaceAll('${secret:', () => '$${secret:')

const SECRET_OPTION = /key|token|credential|encryption|auth-file/i
const SECRET_CONTENT =
  /PRIVATE KEY|(?:passw\w{0,6}|passphrase|psk|token|secret|auth|credentials?|key[-_]?data|(?:api|access|secret)[-_]?key)["']?[ \t]{0,9}[:=]|\b(?:bearer|basic) \S{8}|:\/\/[^\s/@]{1,500}@/i

/**
 * If a file may contain a secret, the whole file becomes one named secret, because its format is unknown.
 * `option` is the setting that names the file.
 */
export const extractFileSecrets = (path: string, text: string, option: string): ExtractedFile => {
  const isPublic = /^\s*-----BEGIN (?:CERTIFICATE|PUBLIC KEY)-----/.test(text) || !SECRET_OPTION.test(option)
  if (isPublic && !SECRET_CONTENT.test(text)) return { content: escapeSecretReferences(text), secrets: {} }
  const name = secretNameOf(`file-${path.replace(/^\/etc\/rancher\/k3s\/|^.*\/agent\/etc\//, '')}`)
  return { content: secretReference(name), secrets: { [name]: text } }
}

type Fields = Readonly<Record<string, unknown>>
type SecretExtractor = (name: string, value: string) => string

const fieldsOf = (value: unknown): Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Fields) : {}

const textOf = (value: unknown): string | undefined =>
  typeof value === 'string' && !/^(?:|~|null)$/i.test(value) ? value : undefined

/** Maps a section's entries, and leaves out those that become undefined. An empty section is undefined too. */
const section = (value: unknown, map: (value: unknown, key: string) => unknown): Fields | undefined => {
  const entries = Object.entries(fieldsOf(value))
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, inner]) => [key, map(inner, key)] as const)
    .filter(([, inner]) => inner !== undefined)
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

const escapedTextOf = (value: unknown): string | undefined => {
  const text = textOf(value)
  return text === undefined ? undefined : escapeSecretReferences(text)
}

const authOf = (value: unknown, registry: string, hide: SecretExtractor): Fields | undefined =>
  section(value, (inner, key) => {
    if (key === 'username') return escapedTextOf(inner)
    const text = ['password', 'auth', 'identity_token'].includes(key) ? textOf(inner) : undefined
    return text === undefined ? undefined : hide(`${registry}-${key}`, text)
  })

const tlsOf = (value: unknown): Fields | undefined =>
  section(value, (inner, key) => {
    if (key === 'insecure_skip_verify') return /^(?:y|yes|on|true)$/i.test(String(inner)) || undefined
    return ['ca_file', 'cert_file', 'key_file'].includes(key) ? escapedTextOf(inner) : undefined
  })

const mirrorOf = (value: unknown, registry: string, hide: SecretExtractor): Fields | undefined =>
  section(value, (inner, key) => {
    if (key === 'rewrite') return section(inner, (text) => escapeSecretReferences(String(text)))
    if (key !== 'endpoint' || !Array.isArray(inner)) return undefined
    return inner.map((url, at) =>
      escapeSecretReferences(String(url)).replace(/(?<=^|\/\/)(?!\w+:\/\/).+(?=@)/, (login) =>
        hide(`${registry}-login-${String(at + 1)}`, login),
      ),
    )
  })

const registriesOf = (data: unknown, hide: SecretExtractor): Fields | undefined =>
  section(data, (all, key) => {
    // Keep a mirror without settings, because listing a registry turns on the embedded registry for it.
    if (key === 'mirrors') return section(all, (mirror, name) => mirrorOf(mirror, name, hide) ?? {})
    if (key === 'auths') return section(all, (auth, name) => authOf(auth, name, hide))
    if (key !== 'configs') return undefined
    return section(all, (config, name) =>
      section(config, (inner, part) => {
        if (part === 'auth') return authOf(inner, name, hide)
        return part === 'tls' ? tlsOf(inner) : undefined
      }),
    )
  })

/**
 * Converts `registries.yaml` to the JSON of a spec's `registries`. Keys that k3s ignores are left out, so no
 * secret can hide under one. Returns null if the text isn't valid YAML.
 */
export const extractRegistrySecrets = (text: string): ExtractedFile | null => {
  const secrets = new Map<string, string>()
  const hide: SecretExtractor = (what, value) => {
    const usual = secretNameOf(`registry-${what.replace(/^\*/, 'any')}`)
    const name =
      (secrets.get(usual) ?? value) === value ? usual : secretNameOf(`${usual}-${String(secrets.size)}`)
    secrets.set(name, value)
    return secretReference(name)
  }
  try {
    const data: unknown = parse(text, {
      schema: 'failsafe',
      merge: true,
      uniqueKeys: false,
      logLevel: 'error',
    })
    return { content: JSON.stringify(registriesOf(data, hide) ?? {}), secrets: Object.fromEntries(secrets) }
  } catch {
    return null
  }
}
