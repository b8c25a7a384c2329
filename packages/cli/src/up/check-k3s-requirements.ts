import { dirname } from 'node:path'
import {
  cidrStringsOverlap,
  type ClusterSpec,
  datastoreOf,
  DAY_MS,
  explainCheck,
  K3S_LAYOUT,
  type Role,
  shellQuote,
} from '@drover/protocol'
import {
  CGROUP_V1_ARG,
  CONTAINERD_SUBFOLDER,
  K3S_LISTENERS,
  k3sFoldersOf,
  MAX_CLOCK_OFFSET_MS,
  MIN_FREE_DISK_MB,
  otherKubernetesAt,
  unmetContainerRequirements,
  unmetControllers,
  unmetModules,
  type UnmetRequirement,
  unmetStorageRequirements,
} from '@drover/protocol/systems'
import { CliError } from '../cli-error.ts'
import { readManifestFiles } from '../input/read-manifests.ts'
import { type RebootableHost, withBootOptionCure } from './boot-options.ts'

type Host = RebootableHost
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

const controllerProblems = (host: Host): readonly CliError[] => {
  const { controllers, cmdlineFile } = host.facts
  if (controllers.length === 0) return []
  return unmetControllers(controllers, cmdlineFile).map((unmet) =>
    withBootOptionCure(host, problemOf(host, unmet), String(unmet.args['command'])),
  )
}

/** Hosts that agree with each other may be right, and this machine wrong. */
const unmetClock = (
  { facts: { clockOffsetMs: offset } }: Host,
  all: readonly Host[],
): readonly UnmetRequirement[] => {
  const isApart = all.some(({ facts }) => Math.abs(facts.clockOffsetMs - offset) > MAX_CLOCK_OFFSET_MS)
  return Math.abs(offset) > (isApart ? MAX_CLOCK_OFFSET_MS : DAY_MS)
    ? [{ code: 'finding.clock', args: { offset } }]
    : []
}

const unmetPorts = ({ facts }: Host, needed: readonly string[]): readonly UnmetRequirement[] =>
  needed
    .filter((port) => facts.usedPorts.includes(port))
    .map((port) => ({ code: 'finding.used-port', args: { port } }))

/** Lists what keeps k3s from running on the hosts, whatever the spec says. */
export const machineProblems = (hosts: readonly Host[]): readonly CliError[] =>
  hosts
    .filter(isBare)
    .flatMap((host) => [
      ...controllerProblems(host),
      ...[
        ...unmetModules((name) => host.facts.missingModules.includes(name), []),
        ...host.facts.otherKubernetes.map(otherKubernetesAt),
        ...unmetPorts(host, K3S_LISTENERS.all),
        ...unmetClock(host, hosts),
      ].map((unmet) => problemOf(host, unmet)),
    ])

const readUnmetDiskRequirements = async (
  { root, facts: { zfs } }: Host,
  options: K3sOptions,
): Promise<readonly UnmetRequirement[]> => {
  const data = k3sFoldersOf(options).data ?? K3S_LAYOUT.data
  const { stdout } = await root.run(`mount_of() {
  folder=$1
  while [ ! -e "$folder" ]; do folder=$(dirname "$folder"); done
  findmnt -nbr -o "$2" -T "$folder" | tail -n 1
}
echo "filesystem=$(mount_of ${shellQuote(`${data}/${CONTAINERD_SUBFOLDER}`)} FSTYPE)"
echo "data=$(mount_of ${shellQuote(data)} AVAIL,VFS-OPTIONS,TARGET)"`)
  const filesystem = /filesystem=(\S*)/.exec(stdout)?.[1] ?? ''
  const [, bytes, flags = '', point = ''] = /^data=(\d+) (\S+) (\S+)/m.exec(stdout) ?? []
  const free = Math.floor(Number(bytes) / 2 ** 20)
  return [
    ...unmetStorageRequirements({ filesystem, zfs }, options),
    ...(free < MIN_FREE_DISK_MB
      ? [{ code: 'finding.disk', args: { free, need: MIN_FREE_DISK_MB } } as const]
      : []),
    ...(/\bnoexec\b/.test(flags) ? [{ code: 'finding.noexec', args: { point } } as const] : []),
    ...(/^ro\b/.test(flags) ? [{ code: 'finding.read-only', args: { folder: point } } as const] : []),
  ]
}

const unmetNetworks = ({ facts }: Host, { network }: ClusterSpec): readonly UnmetRequirement[] =>
  (['pods', 'services'] as const).flatMap((field) =>
    facts.addresses
      .filter((address) => network[field].split(',').some((cidr) => cidrStringsOverlap(address, cidr)))
      .map((address) => ({
        code: 'finding.cidr-overlap',
        args: { field: `network.${field}`, cidr: network[field], network: address },
      })),
  )

/** Leaves any spec that mentions the setting to the plan, which knows how the kubelet reads it. */
const unmetCgroupVersion = ({ facts }: Host, spec: ClusterSpec): readonly UnmetRequirement[] =>
  facts.isOnCgroupV1 &&
  !/^v1\.(?:2\d|3[0-4])\./.test(spec.k3s.version) &&
  !/fail-?cgroupv1/i.test(JSON.stringify(spec))
    ? [{ code: 'finding.cgroup', args: { setting: `options: { kubelet-arg: [${CGROUP_V1_ARG}] }` } }]
    : []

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

/** What `drover up` is going to write into a new spec. The first `servers` hosts become servers. */
type NewCluster = { readonly servers: number; readonly version: string; readonly wireguard: boolean }

const draftOf = ({ servers, version, wireguard }: NewCluster): string =>
  JSON.stringify({
    cluster: 'new',
    k3s: { version },
    servers: { count: servers },
    ...(wireguard && { network: { flannel: 'wireguard-native' } }),
  })

/** Lists why hosts couldn't run k3s with the spec, or with the one that they are going to get. */
export const k3sRequirementProblems = async (
  hosts: readonly Host[],
  { file, written, approved }: SpecSource,
  planned: NewCluster,
): Promise<readonly CliError[]> => {
  const { k3sOptionsFor, parseSpecOffline, podNetworkOf } = await import('@drover/protocol/spec')
  const source =
    written === null ? approved : { text: written, files: readManifestFiles(written, dirname(file)) }
  const spec = parseSpecOffline(source?.text ?? draftOf(planned), source?.files ?? {})
  if (spec === null) return []
  const note =
    source === null ? `. To set options, write ${file} first: see docs/guides/other-systems.md.` : ''
  const serverPorts = [...K3S_LISTENERS.server, ...(datastoreOf(spec) === 'etcd' ? K3S_LISTENERS.etcd : [])]
  const { modules } = podNetworkOf(spec)
  const unmetAs = async (host: Host, role: Role, name: string): Promise<readonly UnmetRequirement[]> => {
    const options = k3sOptionsFor(spec, role, name)
    return [
      ...unmetContainerRequirements(host.facts.container, options, spec.files),
      ...(await readUnmetDiskRequirements(host, options)),
      ...unmetPorts(host, role === 'server' ? serverPorts : []),
      ...unmetModules(
        (module) => modules.includes(module) && host.facts.missingModules.includes(module),
        modules,
      ),
      ...unmetNetworks(host, spec),
      ...unmetCgroupVersion(host, spec),
    ]
  }
  const check = async (host: Host): Promise<readonly CliError[]> => {
    const newRole = hosts.indexOf(host) < planned.servers ? 'server' : 'agent'
    let unmet: readonly UnmetRequirement[] = []
    for (const [role, name] of source === null
      ? [[newRole, ''] as const]
      : possiblePlaces(spec, nameOf(host))) {
      unmet = await unmetAs(host, role, name)
      if (unmet.length === 0) break
    }
    return unmet.map((one) => problemOf(host, one, note))
  }
  return [...machineProblems(hosts), ...(await Promise.all(hosts.filter(isBare).map(check))).flat()]
}
