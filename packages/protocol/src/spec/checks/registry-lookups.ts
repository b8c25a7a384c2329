// k3s and containerd look a login or TLS setting up by the exact host and port that they connect to.
import * as z from 'zod'
import { registriesPathOf } from '../../files/destination.ts'
import type { Message } from '../../message.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { hasSecretSyntax } from '../../secrets/references.ts'
import { parseFileData } from './file-data.ts'
import { fileRecipientsOf } from './files.ts'

/**
 * The parts of a `registries.yaml` that these checks read. The content must be validated here, because no
 * other check validates a `registries.yaml` under `files`.
 */
const RegistriesSchema = z.object({
  mirrors: z.record(z.string(), z.object({ endpoint: z.array(z.string()).nullish() }).nullable()).nullish(),
  configs: z
    .record(z.string(), z.object({ auth: z.unknown().optional(), tls: z.unknown().optional() }).nullable())
    .nullish(),
  auths: z.record(z.string(), z.unknown()).nullish(),
})
type Registries = z.infer<typeof RegistriesSchema>

type Endpoint = { readonly registry: string; readonly host: string; readonly usesTls: boolean }
type Entry = { readonly name: string; readonly hasLogin: boolean; readonly hasTls: boolean }
type Lookups = {
  readonly mirrored: readonly string[]
  readonly endpoints: readonly Endpoint[]
  /** The hosts that have an entry under `configs`. An empty entry means that the host needs no settings. */
  readonly configured: ReadonlySet<string>
}

const DOCKER_HUB = /^(?:registry-1\.|index\.)?docker\.io$/
const canonicalRegistry = (host: string): string => (DOCKER_HUB.test(host) ? 'docker.io' : host)

/** Returns the host of a URL without any credentials, so that a warning never shows them. */
const hostOf = (url: string): string =>
  url
    .replace(/^\w+:\/\//, '')
    .replace(/^.*@/s, '')
    .replace(/\/.*/s, '')

const machineOf = (host: string): string => host.replace(/:\d+$/, '').toLowerCase()

const lookupsIn = ({ mirrors, configs }: Registries): Lookups => ({
  mirrored: Object.keys(mirrors ?? {}),
  endpoints: Object.entries(mirrors ?? {}).flatMap(([registry, mirror]) =>
    (mirror?.endpoint ?? []).map((url) => ({
      registry: canonicalRegistry(registry),
      host: canonicalRegistry(hostOf(url)),
      usesTls: !url.startsWith('http://'),
    })),
  ),
  configured: new Set(Object.keys(configs ?? {}).map(canonicalRegistry)),
})

/**
 * Returns a mirror that doesn't get the login or TLS settings of its registry. If any mirror has its own
 * `configs` entry, the settings are assumed to be meant for the registry itself, which is tried last.
 */
const missedMirror = (
  entry: Entry,
  registry: string,
  { endpoints, configured }: Lookups,
): string | undefined => {
  const mirrors = endpoints.filter((one) => one.registry === registry)
  if (mirrors.some(({ host }) => configured.has(host) || hasSecretSyntax(host))) return undefined
  return mirrors.find(({ usesTls }) => entry.hasLogin || (entry.hasTls && usesTls))?.host
}

const wildcardWarnings = (entry: Entry, lookups: Lookups): readonly Message[] => {
  if (entry.hasLogin) return [createMessage('finding.registry-wildcard')]
  const mirror = lookups.mirrored
    .map((registry) => missedMirror(entry, canonicalRegistry(registry), lookups))
    .find((host) => host !== undefined)
  return mirror === undefined ? [] : [createMessage('finding.registry-mirror', { name: '"*"', mirror })]
}

const entryWarnings = (entry: Entry, lookups: Lookups): readonly Message[] => {
  const { name } = entry
  if (name === '*') return wildcardWarnings(entry, lookups)
  if (name.includes('/')) return [createMessage('finding.registry-url', { host: hostOf(name) })]
  const mirror = missedMirror(entry, canonicalRegistry(name), lookups)
  if (mirror !== undefined) return [createMessage('finding.registry-mirror', { name, mirror })]
  const used = [...lookups.endpoints.map(({ host }) => host), ...lookups.mirrored]
  const endpoint = used.includes(name)
    ? undefined
    : used.find(
        (host) => machineOf(host) === machineOf(name) && !lookups.configured.has(canonicalRegistry(host)),
      )
  return endpoint === undefined ? [] : [createMessage('finding.registry-port', { name, endpoint })]
}

const warningsIn = (registries: Registries): readonly Message[] => {
  const lookups = lookupsIn(registries)
  return [
    ...Object.entries(registries.configs ?? {}).flatMap(([name, config]) =>
      entryWarnings({ name, hasLogin: Boolean(config?.auth), hasTls: Boolean(config?.tls) }, lookups),
    ),
    ...Object.keys(registries.auths ?? {}).map((url) =>
      createMessage('finding.registry-auths', { host: hostOf(url) }),
    ),
  ]
}

/** Limits the number of warnings, so that the plan stays readable for any spec. */
const MAX_WARNINGS = 20

/**
 * Warns about logins and TLS settings that don't apply to the host that they seem to be meant for. Covers
 * both `registries` and a `registries.yaml` under `files`.
 */
export const registryLookupWarningsOf = (spec: ClusterSpec): readonly Message[] => {
  const paths = new Set(
    spec.files === undefined ? [] : fileRecipientsOf(spec).map(({ options }) => registriesPathOf(options)),
  )
  const files = (spec.files ?? []).filter(({ path }) => paths.has(path))
  return [spec.registries, ...files.map(({ content }) => parseFileData(content))]
    .flatMap((data) => warningsIn(RegistriesSchema.safeParse(data).data ?? {}))
    .slice(0, MAX_WARNINGS)
}
