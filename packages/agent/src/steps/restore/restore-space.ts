import type { Datastore, Snapshot } from '@drover/protocol'
import { MIB } from '../../core/disk-space.ts'

/** etcd preallocates its write-ahead log: two files of 64 MB. */
const RESERVE_BYTES: Readonly<Record<Datastore, number>> = { sqlite: 64 * MIB, etcd: 192 * MIB }

/** The free disk space that restoring a snapshot needs. */
export const bytesToRestore = ({ bytes, datastore }: Snapshot): number => bytes + RESERVE_BYTES[datastore]
