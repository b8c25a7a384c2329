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

/** The roles that store a credential on disk, and its display name. */
type Holding = { readonly roles: readonly Role[]; readonly name: SaidCode }

/** The rotatable credentials that the cluster distributes to its hosts. */
const HOLDINGS: { readonly [K in Exclude<Rotation, 'certificates'>]: Holding } = {
  // Servers read the CAs from the datastore at startup, and agents get them with their certificates.
  ca: { roles: ['server'], name: 'rotation.ca' },
  // Servers join with this token, and it decrypts the datastore and its snapshots.
  'server-token': { roles: ['server'], name: 'rotation.server-token' },
  // Agents join with this token. k3s reads it at startup.
  'agent-token': { roles: ['server', 'agent'], name: 'rotation.agent-token' },
  // The keys that encrypt Secrets.
  'encryption-keys': { roles: ['server'], name: 'rotation.encryption-keys' },
}

export type HeldKind = keyof typeof HOLDINGS
const HELD_KINDS = Object.keys(HOLDINGS) as readonly HeldKind[]

/**
 * The credentials that must change in the datastore before any server starts with them, each with its number
 * of stages and its reason.
 */
export const IN_DATASTORE = {
  ca: { stages: 1, why: say('why.k3s.rotate.ca') },
  'server-token': { stages: 1, why: say('why.k3s.rotate.server-token') },
  'encryption-keys': { stages: KEY_STAGES, why: say('why.k3s.rotate.encryption-keys') },
} as const satisfies { readonly [K in HeldKind]?: { readonly stages: number; readonly why: Said } }

export type DatastoreKind = keyof typeof IN_DATASTORE
export const DATASTORE_KINDS = Object.keys(IN_DATASTORE) as readonly DatastoreKind[]

const isInDatastore = (kind: HeldKind): kind is DatastoreKind => kind in IN_DATASTORE

/** Returns the generation of a credential that the cluster should have. The first one is 0. */
export const wantedOf = ({ settled }: Pick<PlanInput, 'settled'>, kind: HeldKind): number =>
  (settled.rotated?.[kind] ?? 0) * (isInDatastore(kind) ? IN_DATASTORE[kind].stages : 1)

/**
 * Returns the generation of a credential that hosts may be given now. That is the desired one as soon as any
 * server has it, because the first server to get it also updates the datastore.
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

/** Returns the generation that the datastore must take next. Encryption keys go through every stage. */
export const nextOf = (input: PlanInput, kind: DatastoreKind): number =>
  IN_DATASTORE[kind].stages === 1 ? wantedOf(input, kind) : presentOf(input, kind) + 1

/**
 * Returns the credential generations for a role. Undefined until something has been rotated, which is what
 * older Drover agents expect.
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

/** True if a host has the credential generations that it should have. */
export const hasHeld = (input: PlanInput, { role, own: { config } }: Member): boolean =>
  isHeld(heldBy(input, role), config?.held)

/** Builds the rotation definition for a credential that hosts store. */
export const heldRotation = (kind: HeldKind): RotationKind => ({
  name: HOLDINGS[kind].name,
  isBehind: (input, { role, own: { config } }) =>
    config?.held !== undefined &&
    HOLDINGS[kind].roles.includes(role) &&
    (config.held[kind] ?? 0) !== wantedOf(input, kind),
  roles: HOLDINGS[kind].roles,
})
