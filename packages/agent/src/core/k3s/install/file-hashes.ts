import { Sha256Schema } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../parse/json.ts'

const FileHashesSchema = z.record(z.string().max(200), z.array(Sha256Schema).max(4))

/**
 * The hashes of the k3s files that Drover wrote, by path (/var/lib/drover/k3s-files.json). A file has two
 * while a token rotation replaces it.
 */
export type FileHashes = Readonly<Record<string, readonly string[]>>

/** Parses k3s-files.json. Empty if it is missing, as on a host that an older Drover set up, or corrupt. */
export const parseFileHashes = (text: string): FileHashes => parseJsonAs(FileHashesSchema, text) ?? {}

export const renderFileHashes = (hashes: FileHashes): string => `${JSON.stringify(hashes)}\n`

/** Removes the keys that the move from SQLite to etcd adds to the drop-in. The planner compares those itself. */
export const withoutEtcdKeys = (dropIn: string): string =>
  dropIn.replaceAll(/^(?:server|cluster-init|etcd-[a-z-]+):.*\n(?: {2}- .*\n)*/gm, '')
