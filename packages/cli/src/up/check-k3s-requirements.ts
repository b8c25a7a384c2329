import { dirname } from 'node:path'
import { type ClusterSpec, explainCheck, K3S_LAYOUT, type Role, shellQuote } from '@drover/protocol'
import {
  CONTAINERD_SUBFOLDER,
  k3sFoldersOf,
  unmetContainerRequirements,
  type UnmetRequirement,
  unmetStorageRequirements,
} from '@drover/protocol/systems'
import { CliError } from '../cli-error.ts'
import { readManifestFiles } from '../input/read-manifests.ts'
import type { RemoteShell } from '../ssh/remote-shell.ts'
import type { HostFacts } from './host-facts.ts'

type Host = { readonly label: string; readonly root: Pick<RemoteShell, 'run'>; readonly facts: HostFacts }
type K3sOptions = Readonly<Record<string, unknown>>

/** The spec file, its text if it exists, and the approved spec if the cluster exists. */
type SpecSource = {
  readonly file: string
  readonly written: string | null
  readonly approved: { readonly text: string; readonly files?: Record<string, string> | undefined } | null
}

/**
 * True if a host is neither enrolled nor has k3s. Other hosts needn't be checked here: the plan checks an
 * enrolled host, and a running k3s shows that the host works.
 */
const isBare = ({ facts }: Host): boolean => facts.hostId === null && !facts.hasUnmanagedK3s

const nameOf = ({ facts }: Host): string => facts.hostname.toLowerCase().split('.')[0] ?? ''

const problemOf = (host: Host, { code, args }: UnmetRequirement, note = ''): CliError => {
  const { is, why, fix } = explainCheck(code, { host: nameOf(host), ...args })
  return new CliError(1, `${host.label} can't run k3s: ${is}; ${why}`, {
    remedy: `${fix.charAt(0).toUpperCase()}${fix.slice(1)}${note}`,
  })
}

/** Lists the problems of a privileged container that no spec setting can work around. */
export const privilegedContainerProblems = (host: Host): readonly CliError[] =>
  isBare(host) && host.facts.container?.userNamespace === undefined
    ? unmetContainerRequirements(host.facts.container, {}).map((unmet) => problemOf(host, unmet))
    : []

/** Returns '' if the host can't tell. */
const readContainerdFilesystem = async ({ root }: Host, options: K3sOptions): Promise<string> => {
  const folder = `${k3sFoldersOf(options).data ?? K3S_LAYOUT.data}/${CONTAINERD_SUBFOLDER}`
  const { stdout } = await root.run(`folder=${shellQuote(folder)}
while [ ! -e "$folder" ]; do folder=$(dirname "$folder"); done
echo "filesystem=$(findmnt -n -o FSTYPE -T "$folder" | tail -n 1)"`)
  return /filesystem=(\S*)/.exec(stdout)?.[1] ?? ''
}

const ROLES: readonly Role[] = ['server', 'agent']

/**
 * Lists each role and name that the host may get. Unless the spec names the host, its role isn't known until
 * the plan is made.
 */
const possiblePlaces = (spec: ClusterSpec, name: string): readonly (readonly [Role, string])[] => {
  if (spec.servers.names?.includes(name) === true) return [['server', name]]
  if (spec.agents?.names?.includes(name) === true) return [['agent', name]]
  // The coordinator appends a number to a host name that is already taken.
  const numbered = Object.keys(spec.nodes ?? {}).filter((other) => other.replace(/-\d+$/, '') === name)
  return ROLES.flatMap((role) => [name, ...numbered].map((one) => [role, one] as const))
}

/** Lists the hosts that couldn't run k3s with the spec, or with the defaults if there is no spec yet. */
export const k3sRequirementProblems = async (
  hosts: readonly Host[],
  { file, written, approved }: SpecSource,
): Promise<readonly CliError[]> => {
  const { k3sOptionsFor, parseSpecOffline } = await import('@drover/protocol/spec')
  const source =
    written === null ? approved : { text: written, files: readManifestFiles(written, dirname(file)) }
  const spec = source === null ? undefined : parseSpecOffline(source.text, source.files ?? {})
  if (spec === null) return []
  const note =
    spec === undefined ? `. To set options, write ${file} first: see docs/guides/other-systems.md.` : ''
  const check = async (host: Host): Promise<readonly CliError[]> => {
    const { container, zfs } = host.facts
    const candidates =
      spec === undefined
        ? [{}]
        : possiblePlaces(spec, nameOf(host)).map(([role, name]) => k3sOptionsFor(spec, role, name))
    let unmet: readonly UnmetRequirement[] = []
    for (const options of candidates) {
      const filesystem = await readContainerdFilesystem(host, options)
      unmet = [
        ...unmetContainerRequirements(container, options, spec?.files),
        ...unmetStorageRequirements({ filesystem, zfs }, options),
      ]
      if (unmet.length === 0) break
    }
    return unmet.map((one) => problemOf(host, one, note))
  }
  return (await Promise.all(hosts.filter(isBare).map(check))).flat()
}
