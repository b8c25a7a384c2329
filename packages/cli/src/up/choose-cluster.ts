import { accessSync, constants, existsSync } from 'node:fs'
import { dirname } from 'node:path'
import {
  type ClusterResponse,
  type ClusterSpec,
  type HostResponse,
  type SpecText,
  shellQuote,
} from '@drover/protocol'
import { parseDocument } from 'yaml'
import { CliError, fileErrorText } from '../cli-error.ts'
import { readManifestFiles } from '../input/read-manifests.ts'
import { readSpec } from '../input/read-spec.ts'
import type { Io } from '../io.ts'
import type { K3sFile } from './k3s-files.ts'
import type { UpOptions } from './options.ts'
import { type StatedSettings, statedSettingsOf } from './stated-settings.ts'
import type { Session } from './session.ts'

/** The cluster that `drover up` creates or continues. */
export type Target = {
  readonly name: string
  readonly file: string
  /** The text of the spec file, if it exists. */
  readonly written: string | null
  /** The approved spec, if the cluster exists. */
  readonly approved: SpecText | null
  /** Null if there is neither a file nor a cluster. */
  readonly stated: StatedSettings | null
}

export type ClusterRequest = {
  readonly names: readonly string[]
  readonly options: UpOptions
  readonly files: readonly K3sFile[]
}

const DEFAULT_NAME = 'home'

const checkWritable = (file: string): void => {
  try {
    accessSync(dirname(file), constants.W_OK)
  } catch (error) {
    throw new CliError(2, `can't write the spec ${file}: ${fileErrorText(error)}`, {
      remedy: 'No host was changed. Name a file in a folder that you can write to, with --file.',
    })
  }
}

const readValidSpec = async (
  io: Io,
  file: string,
  mayBeRunning: boolean,
): Promise<{ text: string; cluster: string; spec: ClusterSpec | undefined }> => {
  const { text, cluster, folder } = await readSpec(io, file)
  const { checkSpecOffline, parseSpecOffline } = await import('@drover/protocol/spec')
  const files = readManifestFiles(text, folder)
  const { errors } = checkSpecOffline(text, files, { mayBeRunning })
  if (errors.length === 0) return { text, cluster, spec: parseSpecOffline(text, files) ?? undefined }
  throw new CliError(2, `${file} isn't a valid spec`, {
    faults: errors,
    remedy: `No host was changed. Correct the file and check it with: drover validate -f ${shellQuote(file)}\nTo get a new spec, delete it, or name another file with --file.`,
  })
}

/** Returns an option that contradicts the existing spec. Silently ignoring the option would mislead the user. */
const contradictedOption = (text: string, { k3sVersion }: UpOptions, files: readonly K3sFile[]) => {
  const doc = parseDocument(text, { schema: 'failsafe' })
  const version = doc.getIn(['k3s', 'version'])
  const image = files.find(({ kind, sha256 }) => kind === 'images' && !text.includes(sha256))
  if (k3sVersion !== undefined && String(version).replace(/^v/, '') !== k3sVersion.replace(/^v/, ''))
    return { flag: '--k3s-version', spec: `has k3s.version ${String(version)}` }
  return image && { flag: '--k3s-images', spec: `doesn't list ${image.name} (SHA-256 ${image.sha256})` }
}

/** True if --servers asks an existing cluster for more servers than its spec has. */
export const isGrowing = ({ approved, stated }: Target, { servers = 0 }: UpOptions): boolean =>
  approved !== null && stated !== null && servers > stated.servers

const contradictedServers = (target: Target, options: UpOptions) => {
  const count = target.stated?.servers
  if ((options.servers ?? count) === count || isGrowing(target, options)) return undefined
  return { flag: '--servers', spec: `has ${String(count)} of the hosts as servers` }
}

const contradictedNetwork = (text: string, { network }: UpOptions) => {
  const node = parseDocument(text, { schema: 'failsafe' }).getIn(['network', 'node'])
  if (network === undefined || network === node) return undefined
  return {
    flag: '--network',
    spec: typeof node === 'string' ? `has network.node ${node}` : 'has no network.node',
  }
}

const contradictedOptOut = ({ hasFirewall, backend, disabled }: StatedSettings, options: UpOptions) => {
  if (hasFirewall === true && !options.firewall) return { flag: '--no-firewall', spec: 'has a firewall' }
  if (options.traefik === false && !disabled.includes('traefik'))
    return { flag: '--no-traefik', spec: "doesn't disable traefik" }
  return backend === 'wireguard-native' && !options.wireguard
    ? { flag: '--no-wireguard', spec: 'uses wireguard-native' }
    : undefined
}

const checkOptionsFit = (target: Target, options: UpOptions, files: readonly K3sFile[]) => {
  const { file, name, written, approved, stated } = target
  const text = written ?? approved?.text
  const found =
    text === undefined || stated === null
      ? undefined
      : (contradictedOption(text, options, files) ??
        contradictedServers(target, options) ??
        contradictedOptOut(stated, options) ??
        contradictedNetwork(text, options))
  if (found === undefined) return
  throw new CliError(
    2,
    `${written === null ? `the spec of ${name}` : file} ${found.spec}, unlike ${found.flag}`,
    {
      remedy: `No host was changed. An existing spec decides: leave out ${found.flag}, and edit ${file} to change the cluster.`,
    },
  )
}

const checkMembers = (name: string, members: readonly HostResponse[]): void => {
  const other = members.find(({ cluster }) => cluster !== null && cluster !== name)
  if (other === undefined) return
  throw new CliError(3, `${other.name} belongs to cluster ${other.cluster ?? ''}, not ${name}`, {
    remedy: `No host was changed. Leave ${other.name} out, or continue that cluster with --name ${other.cluster ?? ''}.`,
  })
}

const readApproved = async (io: Io | null, name: string) => {
  const clusters = (await io?.client().call('cluster.list')) ?? []
  const cluster = clusters.find((one) => one.name === name)
  const spec = cluster?.spec ?? undefined
  const text =
    spec === undefined || io === null ? null : await io.client().call('cluster.spec', { params: { name } })
  return { spec, text, members: cluster?.members ?? [] }
}

/** A member that is offline and isn't a server yet can't become one. */
const checkEnoughHosts = (servers: number, joining: number, members: ClusterResponse['members']): void => {
  if (servers <= joining + members.filter(({ role, online }) => online || role === 'server').length) return
  throw new CliError(2, `--servers ${String(servers)} needs at least ${String(servers)} hosts`, {
    remedy: 'No host was changed. Name more hosts, or leave out --servers.',
  })
}

const locateSpec = async (io: Io, options: UpOptions, memberOf: string | null) => {
  const usual = options.name ?? memberOf ?? DEFAULT_NAME
  const file = options.file ?? `${usual}.yaml`
  if (!existsSync(file)) {
    checkWritable(file)
    return { name: usual, file, written: null, spec: undefined }
  }
  const { text, cluster, spec } = await readValidSpec(io, file, memberOf !== null)
  if (cluster === usual || (options.name === undefined && options.file !== undefined))
    return { name: cluster, file, written: text, spec }
  throw new CliError(2, `${file} is the spec of cluster ${cluster}, not ${usual}`, {
    remedy: 'No host was changed. Name another file with --file, or another cluster with --name.',
  })
}

/** Decides which cluster is meant, and checks its spec. `io` is null if there is no coordinator yet. */
export const chooseCluster = async (
  { progress, commandLine }: Session,
  { io, known }: { readonly io: Io | null; readonly known: readonly HostResponse[] },
  { names, options, files }: ClusterRequest,
): Promise<Target> => {
  const { servers = 1 } = options
  const memberOf = known.map(({ cluster }) => cluster).find((cluster) => cluster !== null) ?? null
  const { spec, ...located } = await locateSpec(progress.io, options, memberOf)
  const { name } = located
  checkMembers(name, known)
  const approved = await readApproved(io, name)
  const target = { ...located, approved: approved.text, stated: await statedSettingsOf(spec, approved.spec) }
  // Too few hosts for a cluster of their own can only be meant for the existing one.
  const isMeant = (memberOf ?? options.name ?? options.file) !== undefined || servers > names.length
  if (target.approved !== null && !isMeant)
    throw new CliError(2, `cluster ${name} exists, and none of these hosts is in it`, {
      remedy: `No host was changed. To add them to it: ${commandLine} --name ${name}\nFor another cluster, use another name.`,
    })
  checkEnoughHosts(
    servers,
    names.length - known.filter(({ cluster }) => cluster !== null).length,
    approved.members,
  )
  checkOptionsFit(target, options, files)
  return target
}
