import {
  type Held,
  isHeld,
  KEY_STAGES,
  type PlanInput,
  type Role,
  type Rotation,
  type Said,
  type SaidCode,
  say,
} from '@drover/protocol'
import { type Member, stayersOf } from '../servers/members.ts'
import type { RotationKind } from './rotation-kind.ts'

/** Who has a token or key of a kind on its disk, and how it is called. */
type Holding = { readonly roles: readonly Role[]; readonly name: SaidCode }

/** The kinds of rotation of which a host holds something that its cluster gives it. */
const HOLDINGS: { readonly [K in Exclude<Rotation, 'certificates'>]: Holding } = {
  // Each server takes them from the datastore as it starts; agents get them with their certificates.
  ca: { roles: ['server'], name: 'rotation.ca' },
  // By which servers join, and which opens the datastore and its snapshots.
  'server-token': { roles: ['server'], name: 'rotation.server-token' },
  // By which agents join: k3s takes it at its start.
  'agent-token': { roles: ['server', 'agent'], name: 'rotation.agent-token' },
  // By which k3s encrypts Secrets.
  'encryption-keys': { roles: ['server'], name: 'rotation.encryption-keys' },
}

/** Such a kind. */
export type HeldKind = keyof typeof HOLDINGS
const HELD_KINDS = Object.keys(HOLDINGS) as readonly HeldKind[]

/** Those that the datastore has to take before any server starts with them, in how many changes, and why. */
export const IN_DATASTORE = {
  ca: { stages: 1, why: say('why.k3s.rotate.ca') },
  'server-token': { stages: 1, why: say('why.k3s.rotate.server-token') },
  'encryption-keys': { stages: KEY_STAGES, why: say('why.k3s.rotate.encryption-keys') },
} as const satisfies { readonly [K in HeldKind]?: { readonly stages: number; readonly why: Said } }

/** Such a kind. */
export type DatastoreKind = keyof typeof IN_DATASTORE
/** Their names. */
export const DATASTORE_KINDS = Object.keys(IN_DATASTORE) as readonly DatastoreKind[]

const isInDatastore = (kind: HeldKind): kind is DatastoreKind => kind in IN_DATASTORE

/** Which of a kind the cluster is to have, 0 being the first. */
export const wantedOf = ({ settled }: Pick<PlanInput, 'settled'>, kind: HeldKind): number =>
  (settled.rotated?.[kind] ?? 0) * (isInDatastore(kind) ? IN_DATASTORE[kind].stages : 1)

/**
 * Which of a kind hosts may have by now: the wanted one as soon as one server has it, since that is given to
 * it together with the datastore, before any other.
 */
export const presentOf = (input: PlanInput, kind: HeldKind): number => {
  const wanted = wantedOf(input, kind)
  if (!isInDatastore(kind)) return wanted
  const told = stayersOf(input, 'server').flatMap(({ own: { k3s, config } }) =>
    k3s?.wasActive === true && k3s.incarnation === input.settled.incarnation && config?.held !== undefined
      ? [config.held[kind] ?? 0]
      : [],
  )
  return told.length === 0 || told.includes(wanted) ? wanted : Math.max(...told)
}

/** Which of a kind the datastore has to take next: keys go through each stage. */
export const nextOf = (input: PlanInput, kind: DatastoreKind): number =>
  IN_DATASTORE[kind].stages === 1 ? wantedOf(input, kind) : presentOf(input, kind) + 1

/**
 * What a host of a role is given; undefined while the cluster has the first of each, which is what older
 * Drover agents understand.
 */
export const heldBy = (
  input: PlanInput,
  role: Role,
  which: typeof presentOf = presentOf,
): Held | undefined => {
  const kinds = HELD_KINDS.filter(
    (kind) => input.settled.rotated?.[kind] !== undefined && HOLDINGS[kind].roles.includes(role),
  )
  return kinds.length === 0 ? undefined : Object.fromEntries(kinds.map((kind) => [kind, which(input, kind)]))
}

/** True where a host has what its cluster gives it. */
export const hasHeld = (input: PlanInput, { role, own: { config } }: Member): boolean =>
  isHeld(heldBy(input, role), config?.held)

/** The rotation of a kind that hosts hold. */
export const heldRotation = (kind: HeldKind): RotationKind => ({
  name: HOLDINGS[kind].name,
  isBehind: (input, { role, own: { config } }) =>
    config?.held !== undefined &&
    HOLDINGS[kind].roles.includes(role) &&
    (config.held[kind] ?? 0) !== wantedOf(input, kind),
  roles: HOLDINGS[kind].roles,
})
