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

/** The paths of k3s and Drover as paths that a host takes. */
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

/** The host's claim; `damaged` where the file is there and cannot be read as one. */
export const readClaim = async (host: HostReader): Promise<Claim | null | 'damaged'> => {
  const text = await host.files.text(AT.claim)
  return text === null ? null : (parseClaim(text) ?? 'damaged')
}

/** What Drover installed here, or null. */
export const readInstalled = async (host: HostReader): Promise<Installed | null> =>
  parseInstalled((await host.files.text(AT.installed)) ?? '')
/** How k3s was last told to start, or null. */
export const readStarted = async (host: HostReader): Promise<Started | null> =>
  parseStarted((await host.files.text(AT.started)) ?? '')

/** Which tokens and keys of its cluster this host has. */
export const readHeld = async (host: HostReader): Promise<HeldMark> =>
  parseHeld((await host.files.text(AT.held)) ?? '')

/** The file that was installed last: an upgrade that waits for k3s's restart, else the binary itself. */
export const latestBinary = async (host: HostReader): Promise<AbsolutePath> =>
  (await host.files.has(AT.nextBinary)) ? AT.nextBinary : AT.binary

/** The hash that was noted of a file, while its size and time are as noted; else null. */
export const notedHash = (installed: Installed | null, stat: FileStat | null): string | null =>
  installed !== null && stat?.bytes === installed.bytes && stat.modifiedMs === installed.modifiedMs
    ? installed.sha256
    : null

/** SHA-256 of the binary that k3s's next start takes. */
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
 * One SHA-256 over all that Drover wrote and whose change takes a restart of k3s: drop-in, tokens and keys,
 * unit; not the claim, nor labels and taints, and not by which server and CA it finds its cluster.
 */
export const settingsDigest = async (host: HostReader, role: Role): Promise<string> =>
  (await settingsDigests(host, role)).settings

/**
 * The digest, and as agents took it that counted more: what such a one started is not restarted for its
 * successor.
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
  // Agents that counted still more gave nobody another token or key.
  const before = held === null ? [sha256(whole.join('')), sha256(lines.join(''))] : []
  return { settings, earlier: [withLabels, ...before] }
}

/** What is on disk now, and the unit's present invocation. */
export const readOnDisk = async (host: HostReader, role: Role): Promise<OnDisk> => ({
  binary: await binaryHash(host, await readInstalled(host)),
  ...(await settingsDigests(host, role)),
  invocation: (await host.units.state(unitOf(role))).invocation,
})
