import * as z from 'zod'

/** The credentials that can be rotated in a running cluster, in the order that the CLI help lists them. */
export const ROTATABLE_CREDENTIALS = [
  'certificates',
  'ca',
  'server-token',
  'agent-token',
  'encryption-keys',
] as const

export type RotatableCredential = (typeof ROTATABLE_CREDENTIALS)[number]

/**
 * How many times each kind of credential has been rotated in a cluster. A missing key means never.
 * `encryption` is 1 if the encryption of Secrets was turned on after the cluster's first start.
 */
export type RotationCounts = { readonly [K in RotatableCredential | 'encryption']?: number }

/** Rotating the encryption keys takes this many datastore changes, and all servers restart after each one. */
export const KEY_ROTATION_STAGES = 3

/**
 * The generation (number of rotations) of each token and key on a host. A missing key means the original
 * credential. Unknown keys from newer Drover versions are accepted.
 */
export const CredentialGenerationsSchema = z.lazy(() => z.record(z.string().max(32), z.int().min(0)))
export type CredentialGenerations = Readonly<Record<string, number>>

/**
 * Returns true if a host has exactly the wanted credential generations. A host that can't report them is
 * assumed to have them.
 */
export const hasCredentialGenerations = (
  wanted: CredentialGenerations = {},
  held: CredentialGenerations | undefined = wanted,
): boolean =>
  [...new Set([...Object.keys(wanted), ...Object.keys(held)])].every(
    (kind) => (wanted[kind] ?? 0) === (held[kind] ?? 0),
  )
