import { errorMessageOf } from '@drover/protocol'
import * as z from 'zod'
import { writeFileDurably } from '@drover/protocol/node'
import { coordinatorUrlSchema, takeoverInfoSchema } from '@drover/protocol/wire'
import type { TakeoverStore } from '../../link/index.ts'
import { readJsonFile, readOrQuarantine } from './state-file.ts'

const StoredSchema = z.object({
  url: coordinatorUrlSchema.exactOptional(),
  lanInterface: z.string().max(64).optional(),
  fallbacks: takeoverInfoSchema.shape.fallbacks.exactOptional(),
  standbys: takeoverInfoSchema.shape.standbys,
  signed: takeoverInfoSchema.shape.signed.exactOptional(),
})
type StoredTakeover = z.infer<typeof StoredSchema>

type Options = { readonly epoch: () => number; readonly log: (line: string) => void }

export const readTakeoverFile = (path: string, log: Options['log']): StoredTakeover =>
  readOrQuarantine(path, () => readJsonFile(path, StoredSchema, { maxBytes: 131_072, secret: false }), {
    log,
    instead: 'the coordinator will send it again',
  }) ?? {}

export const writeTakeoverFile = (path: string, stored: StoredTakeover): void =>
  writeFileDurably(path, `${JSON.stringify(stored)}\n`, 0o600)

/**
 * Opens the file that this host uses to find a recovered coordinator. The file is separate from the enrolment
 * record, because older agents accept no new fields in that record. A host that isn't enrolled ignores the
 * file as a leftover from another coordinator.
 */
export const openTakeoverStore = (path: string, { epoch, log }: Options): TakeoverStore => {
  let stored = epoch() === 0 ? {} : readTakeoverFile(path, log)
  let written = JSON.stringify(stored)
  return {
    epoch,
    read: () => stored,
    update: (fields) => {
      stored = { ...stored, ...fields }
      if (JSON.stringify(stored) === written) return
      try {
        writeTakeoverFile(path, stored)
        written = JSON.stringify(stored)
      } catch (error) {
        log(`${path} can't be written: ${errorMessageOf(error)}`)
      }
    },
  }
}
