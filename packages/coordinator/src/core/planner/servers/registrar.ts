import { type HostId, type PlanInput, serverIn } from '@drover/protocol'
import { apiUrl } from './api-url.ts'
import { isOnEtcd } from './datastore.ts'
import { serversInTurn } from './in-turn.ts'
import { isLeaving } from './members.ts'
import { membershipOf } from './membership.ts'

/** A remaining server that other hosts can join through. */
type Door = { readonly id: HostId; readonly url: string; readonly votes: boolean }

/** Every host needs the candidates, so they are built once per input. The first server comes first. */
const KNOWN = new WeakMap<PlanInput, readonly Door[]>()

const readDoors = (input: PlanInput): readonly Door[] => {
  const { node, seed } = input.settled
  const all = serversInTurn(input).flatMap(({ id, membership }) =>
    node[id] === undefined || isLeaving(input, id)
      ? []
      : [{ id, url: apiUrl(node[id].ip), votes: membership === 'voter' }],
  )
  return [...all.filter(({ id }) => id === seed), ...all.filter(({ id }) => id !== seed)]
}

const doorsBeside = (input: PlanInput, id: HostId): readonly Door[] => {
  const all = KNOWN.get(input) ?? readDoors(input)
  KNOWN.set(input, all)
  return all.filter((door) => door.id !== id)
}

/** True once k3s has been started on a host in this incarnation. Its join URL then stays the same. */
const hasBegun = (input: PlanInput, id: HostId): boolean => {
  if (input.settled.roles[id] === 'server') return membershipOf(input, id) !== 'none'
  const k3s = input.view.hosts[id]?.own.k3s ?? null
  const isStarting = input.open.some((order) => order.host === id && order.key.startsWith('k3s.start@'))
  return k3s !== null && k3s.incarnation === input.settled.incarnation && (k3s.wasActive || isStarting)
}

const namedBy = ({ view }: PlanInput, id: HostId): string | null =>
  serverIn(view.hosts[id]?.own.config?.text ?? '')

/**
 * Returns the server that a host's config already names, if it is still in the cluster. Before k3s has run on
 * the host, that server must also be voting.
 */
const presentOf = (input: PlanInput, id: HostId, doors: readonly Door[]): Door | undefined => {
  const named = namedBy(input, id)
  const door = doors.find(({ url }) => url === named)
  return door !== undefined && (door.votes || hasBegun(input, id)) ? door : undefined
}

/**
 * Returns the server that a host joins through, and rejoins through if it loses its data. A joined host keeps
 * its server, and a new one uses the first server, or the next voter if that isn't voting. The first server
 * gets null until another server votes.
 */
export const registrarOf = (input: PlanInput, id: HostId): HostId | null => {
  const { seed } = input.settled
  const doors = doorsBeside(input, id)
  if (id === seed && !isOnEtcd(input)) return null
  const door = presentOf(input, id, doors) ?? doors.find((one) => one.votes)
  return door?.id ?? (id === seed ? null : seed)
}

/**
 * Returns the virtual IP if an agent joins through it, which new agents do permanently. Null for older
 * agents, and for servers, which must find each other without quorum.
 */
export const sharedDoorOf = (input: PlanInput, id: HostId): string | null => {
  const { vip } = input.spec
  const own = input.view.hosts[id]?.own
  if (vip === undefined || own === undefined || input.settled.roles[id] !== 'agent') return null
  const isNew = own.k3s?.wasActive !== true && !hasBegun(input, id)
  return isNew || namedBy(input, id) === apiUrl(vip.address) ? vip.address : null
}
