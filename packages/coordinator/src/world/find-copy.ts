import { DroverError, type Snapshot } from '@drover/protocol'
import type { KnownCopy } from '../core/copies/choose-copies.ts'
import type { Principal } from '../store/api-tokens.ts'
import { copyKey, type EarlierCopy } from '../store/copies.ts'
import type { World } from './world.ts'

const MAX_NAME = 63
const CHECKSUM_DIGITS = 8

/** A snapshot's name with the start of its checksum. It is a valid snapshot name, so every route takes it. */
const longName = ({ name, sha256 }: Snapshot): string =>
  `${name.slice(0, MAX_NAME - CHECKSUM_DIGITS - 1)}.${sha256.slice(0, CHECKSUM_DIGITS)}`

/** Whether the name of an earlier cluster's backup would also mean another backup or snapshot. */
const isAmbiguous = (world: World, copy: EarlierCopy): boolean => {
  const { cluster, name, sha256 } = copy.snapshot
  const isNamesake = (other: Snapshot): boolean => other.cluster === cluster && other.name === name
  return (
    world.copies.has(copyKey(cluster, name)) ||
    [...world.earlierCopies.values()].some((other) => other !== copy && isNamesake(other.snapshot)) ||
    [...world.hosts.values()].some(({ facts }) =>
      facts?.value.facts.snapshots.some((held) => isNamesake(held) && held.sha256 !== sha256),
    )
  )
}

/** The name under which an earlier cluster's backup is listed: its own, unless that is ambiguous. */
export const listedName = (world: World, copy: EarlierCopy): string =>
  isAmbiguous(world, copy) ? longName(copy.snapshot) : copy.snapshot.name

/** Finds an earlier cluster's backup by its listed name. A token restricted to one cluster finds none. */
export const findEarlierCopy = (
  world: World,
  principal: Pick<Principal, 'cluster'>,
  { cluster, name }: { readonly cluster: string; readonly name: string | null },
): EarlierCopy | undefined =>
  principal.cluster === null
    ? [...world.earlierCopies.values()]
        .filter(({ snapshot }) => snapshot.cluster === cluster)
        .find(
          (copy) =>
            longName(copy.snapshot) === name || (copy.snapshot.name === name && !isAmbiguous(world, copy)),
        )
    : undefined

/** A backup of the latest cluster with a name, or of an earlier one. Only the latter has a `uid`. */
export type FoundCopy = KnownCopy | EarlierCopy

const unknown = (cluster: string, name: string): never => {
  throw new DroverError('copy.unknown', `there is no copy of snapshot ${name} of ${cluster}`)
}

/** Returns the backup that a route's path names. Throws `copy.unknown` if there is none. */
export const foundCopy = (
  world: World,
  principal: Pick<Principal, 'cluster'>,
  { name: cluster, snapshot: name }: { readonly name: string; readonly snapshot: string },
): FoundCopy =>
  world.copies.get(copyKey(cluster, name)) ??
  findEarlierCopy(world, principal, { cluster, name }) ??
  unknown(cluster, name)

/**
 * Returns the backup of exactly this snapshot, for an approved restore. Throws `copy.unknown` if there is
 * none.
 */
export const copyToFetch = (
  { copies, earlierCopies }: World,
  { cluster, name, sha256 }: Snapshot,
): FoundCopy =>
  [...copies.values(), ...earlierCopies.values()].find(
    ({ snapshot }) => snapshot.cluster === cluster && snapshot.name === name && snapshot.sha256 === sha256,
  ) ?? unknown(cluster, name)
