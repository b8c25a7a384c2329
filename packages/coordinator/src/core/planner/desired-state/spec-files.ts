import { type HostId, type K3sConfig, type PlannerInput, textDigest } from '@drover/protocol'
import {
  comparableDigest,
  type FileOrder,
  MEMORY_KUBELET_PATH,
  renderMemoryKubeletConfig,
  renderSecretOptions,
  SECRET_OPTIONS_PATH,
} from '@drover/protocol/files'
import { secretRevisionsFor } from '@drover/protocol/secrets'
import {
  createTextCache,
  type HostFile,
  k3sOptionsFor,
  registriesTextOf,
  shutdownTextOf,
  specFilesFor,
} from '@drover/protocol/spec'
import type { ApprovedConfig } from './addon-file.ts'
import { isAdopted } from '../cluster-state/adoption-state.ts'

/** Every planning round needs the digests for every host. */
const DIGESTS = createTextCache<string>(8_388_608)
const COMPARABLE_DIGESTS = createTextCache<Map<string, string | null>>(8_388_608)

const digestOf = (content: string): string => DIGESTS.get(content, () => textDigest(content))

const matchOf = ({ path, content }: HostFile): string | null => {
  const byPath = COMPARABLE_DIGESTS.get(content, () => new Map())
  return byPath.getOrInsertComputed(path, () => comparableDigest(path, content))
}

const optionsOf = ({ spec, resolved, view }: PlannerInput, id: HostId): K3sConfig =>
  k3sOptionsFor(spec, resolved.roles[id] ?? 'agent', view.hosts[id]?.name)

/** Returns the files that the spec gives a host, with references in place of secrets. */
export const hostFiles = (input: PlannerInput, id: HostId): readonly HostFile[] => {
  const options = optionsOf(input, id)
  const host = { role: input.resolved.roles[id] ?? 'agent', name: input.view.hosts[id]?.name, options }
  const content = renderSecretOptions(options)
  const files = specFilesFor(input.spec, host, input.resolved.storageStopsLast)
  const reserve = input.resolved.memoryReserves?.[id]
  return [
    ...files,
    ...(reserve === undefined || files.some(({ path }) => path === MEMORY_KUBELET_PATH)
      ? []
      : [{ path: MEMORY_KUBELET_PATH, content: renderMemoryKubeletConfig(reserve, host.role) }]),
    ...(content === null ? [] : [{ path: SECRET_OPTIONS_PATH, content }]),
  ].toSorted((a, b) => (a.path < b.path ? -1 : 1))
}

/**
 * Returns a host's files in the form that its `k3s.config` step takes. The `match` digest can't compare
 * secrets. A file with secrets therefore gets a `match` only on an adopted host, from which the secrets were
 * copied.
 */
export const fileOrdersFor = (input: PlannerInput, id: HostId): readonly FileOrder[] =>
  hostFiles(input, id).map((file) => {
    const secrets = secretRevisionsFor(input, file.content)
    const hasSecrets = Object.keys(secrets).length > 0
    const match = hasSecrets && !isAdopted(input, id) ? null : matchOf(file)
    return {
      path: file.path,
      sha256: digestOf(file.content),
      ...(hasSecrets ? { secrets } : {}),
      ...(match === null ? {} : { match }),
    }
  })

/** Finds the content of a file that a spec gives its hosts by its hash. */
export const findSpecFile = ({ spec, resolved }: ApprovedConfig, sha256: string): string | undefined =>
  [
    ...(spec.files ?? []).map(({ content }) => content),
    registriesTextOf(spec) ?? [],
    shutdownTextOf(spec, resolved.storageStopsLast) ?? [],
    ...Object.values(resolved.memoryReserves ?? {}).map((reserve) => [
      renderMemoryKubeletConfig(reserve, 'server'),
      renderMemoryKubeletConfig(reserve, 'agent'),
    ]),
  ]
    .flat()
    .find((content) => digestOf(content) === sha256)
