// What `drover up` does for hosts of an existing cluster that have new addresses.
import { isIPv4 } from 'node:net'
import {
  formatMessage,
  type HostResponse,
  isRenumbering,
  type Message,
  type PlanResponse,
} from '@drover/protocol'
import { type Document, isMap, isSeq, parseDocument } from 'yaml'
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

export const hasAddress = ({ inventory }: HostResponse, address: string): boolean =>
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

/** True if one of these hosts is a member that no longer has its node address. */
export const hasMovedHost = async (
  io: Io,
  { name, approved }: Target,
  hosts: readonly EnrolledHost[],
): Promise<boolean> => {
  if (approved === null) return false
  const { members } = await io.client().call('cluster.read', { params: { name } })
  return hosts.some(({ host, ssh: { facts } }) => {
    const ip = members.find((member) => member.host === host.name)?.ip ?? ''
    return isIPv4(ip) && !facts.addresses.map(ipOf).includes(ip)
  })
}

const askFor = async (
  { progress, commandLine }: Session,
  file: string,
  message: Message,
): Promise<string> => {
  const problem = formatMessage(message)
  progress.pause()
  const answer = (await progress.io.ask(`${problem}. Its new value: `))?.trim() ?? ''
  progress.resume()
  if (answer !== '') return answer
  throw new CliError(2, problem, {
    remedy: `No host was changed. Choose addresses outside the router's DHCP range, write them into ${file}, and run: ${commandLine}`,
  })
}

/** Returns the path to a field in the document. Host names may have dots, and `vip` may be just its address. */
const pathTo = (doc: Document, field: string): readonly string[] => {
  const [, host, key] = /^nodes\.(.+)\.(\w+)$/.exec(field) ?? []
  if (host !== undefined && key !== undefined) return ['nodes', host, key]
  return field === 'vip.address' && !isMap(doc.get('vip')) ? ['vip'] : field.split('.')
}

/** Keeps the comments of the field, and of the items that stay in a list. */
const setField = (doc: Document, field: string, text: string): void => {
  const path = pathTo(doc, field)
  const node = doc.getIn(path, true)
  // The spec may leave the field to the planner.
  if (node === undefined) return
  const values = text.split(/,\s*/)
  if (isSeq(node))
    node.items = values.map(
      (value) => node.items.find((item) => String(item) === value) ?? doc.createNode(value),
    )
  else if (text.includes(', ')) doc.setIn(path, doc.createNode(values, { flow: true }))
  else doc.setIn(path, text)
}

/**
 * Writes the addresses that the coordinator has given a plan's spec into the spec's text, and asks for those
 * that it couldn't derive. Returns null if the plan has none.
 */
export const textWithNewAddresses = async (
  session: Session,
  { file, text }: { readonly file: string; readonly text: string },
  { findings }: Pick<PlanResponse, 'findings'>,
): Promise<string | null> => {
  const edits = findings.map(({ said }) => said).filter(isRenumbering)
  if (edits.length === 0) return null
  const doc = parseDocument(text, { schema: 'failsafe' })
  for (const edit of edits) {
    const { field, from, to = await askFor(session, file, edit) } = edit.args
    setField(doc, String(field), String(to))
    session.progress.print(`  ${String(field)}: ${String(from)} becomes ${String(to)}`)
  }
  return editedText(doc, text)
}
