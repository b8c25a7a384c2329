// Which of a spec's files each host gets.
import { registriesPathOf, standardPathOf } from '../files/destination.ts'
import { renderRegistries } from '../files/content.ts'
import { renderShutdownKubeletConfig, SHUTDOWN_KUBELET_PATH } from '../files/graceful-shutdown.ts'
import type { NamedFile } from '../files/named-files.ts'
import type { K3sConfig } from '../k3s/config.ts'
import { type ClusterSpec, shutdownGraceOf } from '../resources/cluster-spec.ts'
import type { FileSpec } from '../resources/file-spec.ts'
import type { Role } from '../base/ids.ts'

/** A host, or all hosts of a role if `name` is undefined, and its k3s options. */
export type FileRecipient = {
  readonly role: Role
  readonly name: string | undefined
  readonly options: K3sConfig
}

/** A file's path on a host, and its content with references in place of secrets. */
export type HostFile = { readonly path: string; readonly content: string }

export const isFileFor = ({ hosts = 'all' }: FileSpec, { role, name }: FileRecipient): boolean =>
  Array.isArray(hosts) ? hosts.some((one) => one === name) : hosts === 'all' || hosts === `${role}s`

/**
 * Ranks `files` entries that have the same path. An entry for named hosts overrides an entry for a role,
 * which overrides an entry for `all`.
 */
export const precedenceOf = ({ hosts = 'all' }: FileSpec): number =>
  Array.isArray(hosts) ? 2 : Number(hosts !== 'all')

/**
 * Caches the rendered `registries.yaml`, which every planner pass needs for every host. Specs are immutable,
 * so an entry never becomes stale.
 */
const REGISTRIES_TEXTS = new WeakMap<ClusterSpec, string>()

export const registriesTextOf = (spec: ClusterSpec): string | null => {
  const { registries } = spec
  if (registries === undefined) return null
  return REGISTRIES_TEXTS.getOrInsertComputed(spec, () => renderRegistries(registries))
}

export const shutdownTextOf = (spec: ClusterSpec, storageStopsLast?: true): string | null => {
  const seconds = shutdownGraceOf(spec)
  return seconds === undefined ? null : renderShutdownKubeletConfig(seconds, storageStopsLast)
}

/** Returns a host's entries of `files`, its `registries.yaml`, and its kubelet's shutdown settings. */
export const specFilesFor = (
  spec: ClusterSpec,
  host: FileRecipient,
  storageStopsLast?: true,
): readonly HostFile[] => {
  const byPath = new Map(
    (spec.files ?? [])
      .filter((file) => isFileFor(file, host))
      .toSorted((a, b) => precedenceOf(a) - precedenceOf(b))
      .map(({ path, content }) => [standardPathOf(path, host.options), content]),
  )
  const registries = registriesTextOf(spec)
  if (registries !== null) byPath.set(registriesPathOf(host.options), registries)
  const shutdown = shutdownTextOf(spec, storageStopsLast)
  if (shutdown !== null) byPath.set(SHUTDOWN_KUBELET_PATH, shutdown)
  return [...byPath].map(([path, content]) => ({ path, content }))
}

/** Lists the certificates and keys that the `registries` section refers to. */
export const filesNamedByRegistries = ({ registries }: ClusterSpec): readonly NamedFile[] =>
  Object.entries(registries?.configs ?? {}).flatMap(([registry, config]) =>
    (['ca_file', 'cert_file', 'key_file'] as const).flatMap((key) => {
      const path = config?.tls?.[key]
      return path === undefined ? [] : [{ option: `${key} of registry ${registry}`, path }]
    }),
  )
