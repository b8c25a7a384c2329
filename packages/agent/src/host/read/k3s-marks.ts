import { createHash } from 'node:crypto'
import {
  type Claim,
  DROVER,
  K3S,
  restartText,
  type Role,
  startText,
  unitFileOf,
  unitOf,
} from '@drover/protocol'
import {
  type Installed,
  type OnDisk,
  parseClaim,
  parseInstalled,
  parseStarted,
  type HeldMark,
  parseHeld,
  type Started,
} from '../../core/k3s/marks.ts'
import { asAtFirst } from '../../core/k3s/unit.ts'
import type { FileStat } from '../files.ts'
import type { HostReader } from '../host.ts'
import { type AbsolutePath, absolutePath } from '../path.ts'
import { tokenHash } from './tokens.ts'

/** The paths of k3s's and Drover's files, as AbsolutePath values. */
export const AT = {
  binary: absolutePath(K3S.binary),
  nextBinary: absolutePath(K3S.nextBinary),
  dropIn: absolutePath(K3S.dropIn),
  serverToken: absolutePath(K3S.serverToken),
  agentToken: absolutePath(K3S.agentToken),
  killall: absolutePath(K3S.killall),
  data: absolutePath(K3S.data),
  images: absolutePath(K3S.images),
  kubeconfig: absolutePath(K3S.kubeconfig),
  claim: absolutePath(DROVER.claim),
  snapshots: absolutePath(DROVER.snapshots),
  installed: absolutePath(DROVER.installed),
  started: absolutePath(DROVER.started),
  held: absolutePath(DROVER.held),
  wasActive: absolutePath(DROVER.wasActive),
  state: absolutePath(DROVER.state),
} as const

/** Reads the host's cluster claim. Returns `damaged` if the file exists but can't be parsed. */
export const readClaim = async (host: HostReader): Promise<Claim | null | 'damaged'> => {
  const text = await host.files.text(AT.claim)
  return text === null ? null : (parseClaim(text) ?? 'damaged')
}

/** Reads the record of the k3s that Drover installed, or returns null. */
export const readInstalled = async (host: HostReader): Promise<Installed | null> =>
  parseInstalled((await host.files.text(AT.installed)) ?? '')
/** Reads the record of what k3s was last started with, or returns null. */
export const readStarted = async (host: HostReader): Promise<Started | null> =>
  parseStarted((await host.files.text(AT.started)) ?? '')

/** Reads which generation of each cluster token and key this host has. */
export const readHeld = async (host: HostReader): Promise<HeldMark> =>
  parseHeld((await host.files.text(AT.held)) ?? '')

/**
 * Returns the most recently installed k3s binary: a staged upgrade awaiting restart, or else the current
 * binary.
 */
export const latestBinary = async (host: HostReader): Promise<AbsolutePath> =>
  (await host.files.has(AT.nextBinary)) ? AT.nextBinary : AT.binary

/** Returns the binary's recorded hash if its size and modification time still match, and null otherwise. */
export const notedHash = (installed: Installed | null, stat: FileStat | null): string | null =>
  installed !== null && stat?.bytes === installed.bytes && stat.modifiedMs === installed.modifiedMs
    ? installed.sha256
    : null

/** Returns the SHA-256 of the binary that k3s will use at its next start. */
export const binaryHash = async (host: HostReader, installed: Installed | null): Promise<string | null> => {
  const path = await latestBinary(host)
  const stat = await host.files.stat(path)
  return stat === null ? null : (notedHash(installed, stat) ?? host.files.sha256(path))
}

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')

const ownHashes = async (host: HostReader): Promise<readonly (string | null)[]> => {
  const text = await host.files.text(AT.dropIn)
  return [restartText, startText].map((counts) => (text === null ? null : sha256(counts(text))))
}

const unitHash = async (host: HostReader, path: AbsolutePath): Promise<string | null> => {
  const text = await host.files.text(path)
  return text === null ? null : sha256(asAtFirst(text))
}

/**
 * Returns one SHA-256 over the Drover-written files whose change needs a k3s restart: the drop-in, tokens,
 * keys and unit. It excludes the claim, labels, taints, join server and CA.
 */
export const settingsDigest = async (host: HostReader, role: Role): Promise<string> =>
  (await settingsDigests(host, role)).settings

/**
 * Returns the settings digest, plus the digests that older Drover agents computed over more inputs. This
 * keeps an agent upgrade from restarting k3s.
 */
export const settingsDigests = async (
  host: HostReader,
  role: Role,
): Promise<Pick<OnDisk, 'settings' | 'earlier'>> => {
  const unit = absolutePath(unitFileOf(role))
  const paths = [AT.dropIn, AT.serverToken, AT.agentToken, unit, AT.claim]
  const hashOf = (path: AbsolutePath): Promise<string | null> => {
    if (path === unit) return unitHash(host, path)
    return path === AT.serverToken || path === AT.agentToken ? tokenHash(host, path) : host.files.sha256(path)
  }
  const [owns, ...hashes] = await Promise.all([ownHashes(host), ...paths.map(hashOf)])
  const held = await host.files.text(AT.held)
  const lines = hashes.map((hash, index) => `${paths[index] ?? ''} ${hash ?? '-'}\n`)
  const whole = lines.slice(0, -1)
  const [settings = '', withLabels = ''] = owns.map((own) =>
    sha256(
      [
        `${AT.dropIn} ${own ?? '-'}\n`,
        ...whole.slice(1),
        ...(held === null ? [] : [`${AT.held} ${JSON.stringify(parseHeld(held).held)}\n`]),
      ].join(''),
    ),
  )
  // The oldest digest formats predate credential rotation, so they only apply to hosts without a credentials
  // marker.
  const before = held === null ? [sha256(whole.join('')), sha256(lines.join(''))] : []
  return { settings, earlier: [withLabels, ...before] }
}

/** Reads the current k3s binary hash, settings digests and unit invocation ID. */
export const readOnDisk = async (host: HostReader, role: Role): Promise<OnDisk> => ({
  binary: await binaryHash(host, await readInstalled(host)),
  ...(await settingsDigests(host, role)),
  invocation: (await host.units.state(unitOf(role))).invocation,
})
