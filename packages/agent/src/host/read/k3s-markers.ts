import { createHash } from 'node:crypto'
import {
  type ClusterClaim,
  DROVER_LAYOUT,
  K3S_LAYOUT,
  k3sUnitFileOf,
  k3sUnitOf,
  restartRelevantConfig,
  type Role,
  withoutJoinSettings,
} from '@drover/protocol'
import { inBinFolder } from '@drover/protocol/systems'
import {
  type CredentialsMarker,
  type InstalledK3sState,
  type K3sInstallRecord,
  type K3sStartRecord,
  parseClaim,
  parseCredentialsMarker,
  parseK3sInstallRecord,
  parseK3sStartRecord,
} from '../../core/k3s/install/markers.ts'
import { toFirstReleaseUnitText } from '../../core/k3s/install/unit.ts'
import type { FileStat } from '../files.ts'
import type { HostReader } from '../host.ts'
import { type AbsolutePath, absolutePath } from '../path.ts'
import { readFileRecord } from './spec-files.ts'
import { tokenHash } from './tokens.ts'
import { yamlTopKeys } from '../../core/k3s/settings/config-file.ts'
import { type K3sPrograms, k3sProgramsIn } from '../../core/k3s/install/programs.ts'

/**
 * Returns where this host has k3s's programs, or would install them. If the k3s binary is missing, the
 * location of k3s-killall.sh decides.
 */
export const k3sPrograms = ({ files }: Pick<HostReader, 'files'>): K3sPrograms<AbsolutePath> =>
  k3sProgramsIn(files.binFolder(['k3s', 'k3s-killall.sh'])) as K3sPrograms<AbsolutePath>

/** Maps the standard paths of k3s's programs to their paths on this host. Other paths are unchanged. */
export const onHost = (host: Pick<HostReader, 'files'>, paths: readonly string[]): readonly string[] => {
  const { folder } = k3sPrograms(host)
  return paths.map((path) => inBinFolder(path, folder))
}

/** The paths of k3s's and Drover's files, as AbsolutePath values. */
export const HOST_PATHS = {
  dropIn: absolutePath(K3S_LAYOUT.dropIn),
  adopted: absolutePath(K3S_LAYOUT.adopted),
  serverToken: absolutePath(K3S_LAYOUT.serverToken),
  agentToken: absolutePath(K3S_LAYOUT.agentToken),
  data: absolutePath(K3S_LAYOUT.data),
  images: absolutePath(K3S_LAYOUT.images),
  kubeconfig: absolutePath(K3S_LAYOUT.kubeconfig),
  claim: absolutePath(DROVER_LAYOUT.claim),
  snapshots: absolutePath(DROVER_LAYOUT.snapshots),
  installed: absolutePath(DROVER_LAYOUT.installed),
  restoredWorkloads: absolutePath(DROVER_LAYOUT.restoredWorkloads),
  started: absolutePath(DROVER_LAYOUT.started),
  held: absolutePath(DROVER_LAYOUT.held),
  wasActive: absolutePath(DROVER_LAYOUT.wasActive),
  revision: absolutePath(DROVER_LAYOUT.revision),
  etcdRecord: absolutePath(DROVER_LAYOUT.etcdRecord),
  etcdStopped: absolutePath(DROVER_LAYOUT.etcdStopped),
  previousBinary: absolutePath(DROVER_LAYOUT.previousBinary),
  state: absolutePath(DROVER_LAYOUT.state),
} as const

export const unitFileOf = (role: Role): AbsolutePath => absolutePath(k3sUnitFileOf(role))
export const envFileOf = (role: Role): AbsolutePath => absolutePath(`${k3sUnitFileOf(role)}.env`)

/** Lists the k3s options that Drover's drop-in sets. */
export const readDropInKeys = async (host: HostReader): Promise<readonly string[]> =>
  yamlTopKeys((await host.files.text(HOST_PATHS.dropIn)) ?? '')

/**
 * True if the config drop-in names a server. Without local data, k3s then joins that server instead of
 * creating a cluster.
 */
export const hasServerToJoin = async (host: HostReader): Promise<boolean> =>
  (await readDropInKeys(host)).includes('server')

/**
 * Reads the host's record of which cluster it belongs to (claim.json). Returns `damaged` if the file exists
 * but can't be parsed.
 */
export const readClaimFile = async (host: HostReader): Promise<ClusterClaim | null | 'damaged'> => {
  const text = await host.files.text(HOST_PATHS.claim)
  return text === null ? null : (parseClaim(text) ?? 'damaged')
}

/** Like `readClaimFile`, but treats a corrupt file as missing. */
export const readClaim = async (host: HostReader): Promise<ClusterClaim | null> => {
  const claim = await readClaimFile(host)
  return claim === 'damaged' ? null : claim
}

/** Reads the record of the k3s that Drover installed, or returns null. */
export const readK3sInstallRecord = async (host: HostReader): Promise<K3sInstallRecord | null> =>
  parseK3sInstallRecord((await host.files.text(HOST_PATHS.installed)) ?? '')
/** Reads the record of what k3s was last started with, or returns null. */
export const readK3sStartRecord = async (host: HostReader): Promise<K3sStartRecord | null> =>
  parseK3sStartRecord((await host.files.text(HOST_PATHS.started)) ?? '')

/** Reads which version of each rotatable cluster token and key this host has. */
export const readCredentialsMarker = async (host: HostReader): Promise<CredentialsMarker> =>
  parseCredentialsMarker((await host.files.text(HOST_PATHS.held)) ?? '')

/**
 * Returns the most recently installed k3s binary: a staged upgrade awaiting restart, or else the current
 * binary.
 */
export const latestBinaryPath = async (host: HostReader): Promise<AbsolutePath> => {
  const { binary, nextBinary } = k3sPrograms(host)
  return (await host.files.has(nextBinary)) ? nextBinary : binary
}

/** Returns the binary's recorded hash if its size and modification time still match, and null otherwise. */
export const recordedBinaryHash = (
  installed: K3sInstallRecord | null,
  stat: FileStat | null,
): string | null =>
  installed !== null && stat?.bytes === installed.bytes && stat.modifiedMs === installed.modifiedMs
    ? installed.sha256
    : null

/** Returns the SHA-256 of the binary that k3s will use at its next start. */
const binaryHash = async (host: HostReader, installed: K3sInstallRecord | null): Promise<string | null> => {
  const path = await latestBinaryPath(host)
  const stat = await host.files.stat(path)
  return stat === null ? null : (recordedBinaryHash(installed, stat) ?? host.files.sha256(path))
}

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')

const dropInHashes = async (host: HostReader): Promise<readonly (string | null)[]> => {
  const text = await host.files.text(HOST_PATHS.dropIn)
  return [restartRelevantConfig, withoutJoinSettings].map((counts) =>
    text === null ? null : sha256(counts(text)),
  )
}

const unitHash = async (host: HostReader, path: AbsolutePath): Promise<string | null> => {
  const text = await host.files.text(path)
  return text === null ? null : sha256(toFirstReleaseUnitText(text))
}

/**
 * Returns one SHA-256 over the Drover-written files whose change needs a k3s restart: the config drop-in,
 * tokens, keys, unit and the spec's files. It ignores the cluster membership record, labels, taints, the
 * server to join and the CA hash.
 */
export const k3sSettingsDigest = async (host: HostReader, role: Role): Promise<string> =>
  (await k3sSettingsDigests(host, role)).settings

/**
 * Returns the digest of k3s's settings, plus the same digest in the formats of older Drover agents. Accepting
 * those too keeps an upgrade of the Drover agent from restarting k3s.
 */
export const k3sSettingsDigests = async (
  host: HostReader,
  role: Role,
): Promise<Pick<InstalledK3sState, 'settings' | 'earlier'>> => {
  const unit = unitFileOf(role)
  const paths = [HOST_PATHS.dropIn, HOST_PATHS.serverToken, HOST_PATHS.agentToken, unit, HOST_PATHS.claim]
  const hashOf = (path: AbsolutePath): Promise<string | null> => {
    if (path === unit) return unitHash(host, path)
    return path === HOST_PATHS.serverToken || path === HOST_PATHS.agentToken
      ? tokenHash(host, path)
      : host.files.sha256(path)
  }
  const [owns, ...hashes] = await Promise.all([dropInHashes(host), ...paths.map(hashOf)])
  const held = await host.files.text(HOST_PATHS.held)
  const { stamp } = await readFileRecord(host)
  const lines = hashes.map((hash, index) => `${paths[index] ?? ''} ${hash ?? '-'}\n`)
  const linesWithoutClaim = lines.slice(0, -1)
  const [settings = '', withLabels = ''] = owns.map((own) =>
    sha256(
      [
        `${HOST_PATHS.dropIn} ${own ?? '-'}\n`,
        ...linesWithoutClaim.slice(1),
        ...(held === null
          ? []
          : [`${HOST_PATHS.held} ${JSON.stringify(parseCredentialsMarker(held).held)}\n`]),
        ...(stamp === undefined ? [] : [`${DROVER_LAYOUT.specFiles} ${stamp}\n`]),
      ].join(''),
    ),
  )
  // The two oldest digest formats don't cover rotated credentials or the spec's files, so only accept them
  // on hosts that have neither.
  const before =
    held === null && stamp === undefined ? [sha256(linesWithoutClaim.join('')), sha256(lines.join(''))] : []
  return { settings, earlier: [withLabels, ...before] }
}

/** Reads the current k3s binary hash, settings digests and unit invocation ID. */
export const readInstalledK3sState = async (host: HostReader, role: Role): Promise<InstalledK3sState> => ({
  binary: await binaryHash(host, await readK3sInstallRecord(host)),
  ...(await k3sSettingsDigests(host, role)),
  invocation: (await host.units.state(k3sUnitOf(role))).invocation,
})
