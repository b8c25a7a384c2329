import {
  createMessage,
  type CredentialGenerations,
  hasCredentialGenerations,
  KEY_ROTATION_STAGES,
  type Message,
  type MessageCode,
  type PlannerInput,
  type Role,
  type RotationCounts,
} from '@drover/protocol'
import { type Member, stayingMembersOf } from '../cluster-state/members.ts'

/**
 * Describes one kind of credential rotation. The usual config and restart logic then brings each host up to
 * date.
 */
export type RotationKind = {
  /** The display name of the credential. */
  readonly name: MessageCode
  /**
   * True if a host still needs the new credential. A host whose Drover agent can't report it counts as up to
   * date.
   */
  readonly isBehind: (input: PlannerInput, member: Member) => boolean
  /** The roles of the hosts that take part. */
  readonly roles: readonly Role[]
  /** Set if k3s waits for every server Node during this rotation, even one without a host. */
  readonly waitsForAllServerNodes?: true
  /** Returns why the cluster doesn't support this rotation, or null if it does. */
  readonly precondition?: (input: PlannerInput) => MessageCode | null
}

/** The roles that store a credential on disk, and its display name. */
type CredentialInfo = { readonly roles: readonly Role[]; readonly name: MessageCode }

/** The rotatable credentials that the cluster distributes to its hosts. */
const CREDENTIALS: { readonly [K in Exclude<keyof RotationCounts, 'certificates'>]: CredentialInfo } = {
  // Servers read the CAs from the datastore at startup, and agents get them with their certificates.
  ca: { roles: ['server'], name: 'rotation.ca' },
  // Servers join with this token, and it decrypts the datastore and its snapshots.
  'server-token': { roles: ['server'], name: 'rotation.server-token' },
  // Agents join with this token. k3s reads it at startup.
  'agent-token': { roles: ['server', 'agent'], name: 'rotation.agent-token' },
  // The keys that encrypt Secrets.
  'encryption-keys': { roles: ['server'], name: 'rotation.encryption-keys' },
  // The first encryption key of a cluster that was created without encryption.
  encryption: { roles: ['server'], name: 'rotation.encryption-keys' },
}

type CredentialKind = keyof typeof CREDENTIALS
const CREDENTIAL_KINDS = Object.keys(CREDENTIALS) as readonly CredentialKind[]

/**
 * The credentials that must be rotated in the datastore before any server starts with the new value. Each
 * entry has the rotation's number of stages and the reason shown in the plan.
 */
export const DATASTORE_CREDENTIALS = {
  ca: { stages: 1, why: createMessage('why.k3s.rotate.ca') },
  'server-token': { stages: 1, why: createMessage('why.k3s.rotate.server-token') },
  encryption: { stages: 2, why: createMessage('why.k3s.rotate.encryption') },
  'encryption-keys': { stages: KEY_ROTATION_STAGES, why: createMessage('why.k3s.rotate.encryption-keys') },
} as const satisfies { readonly [K in CredentialKind]?: { readonly stages: number; readonly why: Message } }

export type DatastoreCredentialKind = keyof typeof DATASTORE_CREDENTIALS
export const DATASTORE_CREDENTIAL_KINDS = Object.keys(
  DATASTORE_CREDENTIALS,
) as readonly DatastoreCredentialKind[]

const isInDatastore = (kind: CredentialKind): kind is DatastoreCredentialKind => kind in DATASTORE_CREDENTIALS

/** Returns the generation (a rotation counter, starting at 0) that a credential should be at. */
export const desiredCredentialGeneration = (
  { resolved }: Pick<PlannerInput, 'resolved'>,
  kind: CredentialKind,
): number => (resolved.rotated?.[kind] ?? 0) * (isInDatastore(kind) ? DATASTORE_CREDENTIALS[kind].stages : 1)

/**
 * Returns the generation of a credential that may be written to hosts now. A credential kept in the datastore
 * stays at its old generation until some server has the desired one, because that server also updates the
 * datastore.
 */
export const currentCredentialGeneration = (input: PlannerInput, kind: CredentialKind): number => {
  const wanted = desiredCredentialGeneration(input, kind)
  if (!isInDatastore(kind)) return wanted
  const reported = stayingMembersOf(input, 'server').flatMap(({ own: { k3s, config } }) =>
    k3s?.wasActive === true && k3s.incarnation === input.resolved.incarnation && config?.held !== undefined
      ? [config.held[kind] ?? 0]
      : [],
  )
  return reported.length === 0 || reported.includes(wanted) ? wanted : Math.max(...reported)
}

/**
 * Returns the next generation to rotate a credential to in the datastore. Encryption keys advance one stage
 * at a time; other credentials go straight to the desired generation.
 */
export const nextCredentialGeneration = (input: PlannerInput, kind: DatastoreCredentialKind): number =>
  DATASTORE_CREDENTIALS[kind].stages === 1
    ? desiredCredentialGeneration(input, kind)
    : currentCredentialGeneration(input, kind) + 1

/**
 * Returns the credential generations for a role. Undefined until something has been rotated, which is what
 * older Drover agents expect.
 */
export const credentialGenerationsFor = (
  input: PlannerInput,
  role: Role,
  generationOf: typeof currentCredentialGeneration = currentCredentialGeneration,
): CredentialGenerations | undefined => {
  const kinds = CREDENTIAL_KINDS.filter(
    (kind) => input.resolved.rotated?.[kind] !== undefined && CREDENTIALS[kind].roles.includes(role),
  )
  return kinds.length === 0
    ? undefined
    : Object.fromEntries(kinds.map((kind) => [kind, generationOf(input, kind)]))
}

/** True if a host has the credential generations that it should have. */
export const hasCurrentCredentials = (input: PlannerInput, { role, own: { config } }: Member): boolean =>
  hasCredentialGenerations(credentialGenerationsFor(input, role), config?.held)

/** Builds the rotation definition for a credential that hosts store. */
export const credentialRotation = (kind: CredentialKind): RotationKind => ({
  name: CREDENTIALS[kind].name,
  isBehind: (input, { role, own: { config } }) =>
    config?.held !== undefined &&
    CREDENTIALS[kind].roles.includes(role) &&
    (config.held[kind] ?? 0) !== desiredCredentialGeneration(input, kind),
  roles: CREDENTIALS[kind].roles,
})

/**
 * Returns the certificate generation (a rotation counter) that k3s should use. It rises with each certificate
 * rotation and each new CA in the datastore.
 */
export const desiredCertificateGeneration = (input: PlannerInput): number =>
  (input.resolved.rotated?.certificates ?? 0) +
  (input.resolved.rotated?.ca === undefined ? 0 : currentCredentialGeneration(input, 'ca'))

/** Rotation of each host's k3s certificates and their keys. A host gets new ones by restarting k3s. */
export const certificateRotation: RotationKind = {
  name: 'rotation.certificates',
  isBehind: (input, { own: { k3s } }) =>
    k3s?.wasActive === true &&
    k3s.certificates !== undefined &&
    k3s.certificates < desiredCertificateGeneration(input),
  roles: ['server', 'agent'],
}
