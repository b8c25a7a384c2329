// What `drover up` does for hosts of an existing cluster that have new addresses.
import { isIPv4 } from 'node:net'
import type { HostResponse } from '@drover/protocol'
import type { AddressEdit, AddressMove } from '@drover/protocol/spec'
import { parseDocument } from 'yaml'
import { CliError, nullOnCliError } from '../cli-error.ts'
import { fleetFolderOf, type KnownHost, readKnownHosts } from '../direct/known-fleet.ts'
import { followMovedCoordinator } from '../direct/moved-coordinator.ts'
import type { Io } from '../io.ts'
import { type Destination, withNewAddress } from '../ssh/destination.ts'
import { ipOf } from './choose-addresses.ts'
import type { Target } from './choose-cluster.ts'
import type { EnrolledHost } from './enrol-hosts.ts'
import { currentProfile } from './login.ts'
import type { Session } from './session.ts'
import { editedText } from './spec-text.ts'

const listHosts = async (io: Io): Promise<readonly HostResponse[]> => {
  const list = () => io.client().call('host.list').catch(nullOnCliError)
  return (await list()) ?? ((await followMovedCoordinator(io)) ? await list() : null) ?? []
}

const hostOf = ({ args }: Destination): string => (args.at(-1) ?? '').replace(/.*@/, '')

const hasAddress = ({ inventory }: HostResponse, address: string): boolean =>
  inventory.network?.nics.some(({ addresses }) => addresses.some(({ ip }) => ip === address)) === true

/**
 * If the user typed a bare address, returns the saved login with that address. If the user also typed a user
 * name or port, keeps the typed login and adds only the saved host key alias.
 */
const loginAt = (typed: Destination, { ssh }: KnownHost): Destination => {
  const from = hostOf(ssh)
  const to = hostOf(typed)
  const saved = isIPv4(from) && from !== to ? withNewAddress(ssh, { from, to }) : ssh
  if (typed.text === to) return saved
  const alias = saved.args.find((option) => option.startsWith('HostKeyAlias='))
  return alias === undefined ? typed : { ...typed, args: ['-o', alias, ...typed.args] }
}

/**
 * Returns the logins for hosts that the user named by address. If the coordinator knows which host has an
 * address, ssh checks that host's saved key, even if another host had the address before.
 */
export const withKnownLogins = async (
  io: Io,
  typed: readonly Destination[],
): Promise<readonly Destination[]> => {
  const profile = currentProfile(io)
  const known = profile === null ? [] : readKnownHosts(fleetFolderOf(profile))
  if (known.length === 0 || !typed.some((one) => isIPv4(hostOf(one)))) return typed
  const hosts = (await listHosts(io)).filter(({ online }) => online)
  return typed.map((destination) => {
    const [host, other] = hosts.filter((one) => hasAddress(one, hostOf(destination)))
    const login = other === undefined ? known.find(({ name }) => name === host?.name) : undefined
    return login === undefined ? destination : loginAt(destination, login)
  })
}

/** Returns the moves of the members that no longer have their node address. */
const findAddressMoves = async (
  io: Io,
  { name, approved }: Target,
  hosts: readonly EnrolledHost[],
): Promise<readonly AddressMove[]> => {
  if (approved === null) return []
  const { members } = await io.client().call('cluster.read', { params: { name } })
  return hosts.flatMap(({ host, ssh: { facts } }) => {
    const from = members.find((member) => member.host === host.name)?.ip ?? ''
    const [to] = facts.addresses
    return !isIPv4(from) || to === undefined || facts.addresses.map(ipOf).includes(from) ? [] : [{ from, to }]
  })
}

const askFor = async (
  { progress, commandLine }: Session,
  file: string,
  { path, from }: AddressEdit,
): Promise<string> => {
  const problem = `${path.join('.')} was ${from}, and a host has its place in the new network`
  progress.pause()
  const answer = (await progress.io.ask(`${problem}. Its new value: `))?.trim() ?? ''
  progress.resume()
  if (answer !== '') return answer
  throw new CliError(2, problem, {
    remedy: `No host was changed. Choose addresses outside the router's DHCP range, write them into ${file}, and run: ${commandLine}`,
  })
}

/**
 * Returns the spec with the new network's addresses, except for those that the user has changed already.
 * Undefined if no host has moved.
 */
export const specWithNewAddresses = async (
  session: Session,
  io: Io,
  { target, hosts }: { readonly target: Target; readonly hosts: readonly EnrolledHost[] },
): Promise<string | undefined> => {
  const moves = await findAddressMoves(io, target, hosts)
  if (moves.length === 0) return undefined
  const text = target.written ?? target.approved?.text ?? ''
  const { findAddressEdits } = await import('@drover/protocol/spec')
  const doc = parseDocument(text, { schema: 'failsafe' })
  const approved: unknown = parseDocument(target.approved?.text ?? '', { schema: 'failsafe' }).toJS()
  const edits = findAddressEdits(approved, moves).filter(({ path, from }) => doc.getIn(path) === from)
  for (const edit of edits) {
    const to = edit.to ?? (await askFor(session, target.file, edit))
    doc.setIn(edit.path, to)
    session.progress.print(`  ${edit.path.join('.')}: ${edit.from} becomes ${to}`)
  }
  return edits.length === 0 ? text : editedText(doc, text)
}
