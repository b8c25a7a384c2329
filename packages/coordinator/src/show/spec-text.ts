import { isDeepStrictEqual } from 'node:util'
import type { ClusterSpec, SpecText } from '@drover/protocol'
import { stringify } from 'yaml'
import type { Context } from '../context.ts'
import { readContent } from '../loop/make-forecast.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { readNote } from '../store/forecast-notes.ts'
import { type ForecastRow, readForecast, readForecastIds } from '../store/forecasts.ts'

/**
 * Rotations, restores and repairs are approved without a spec text, so this many approved plans are searched
 * for one.
 */
const LAST = 20

const madeFrom = (spec: ClusterSpec): SpecText => ({
  text: stringify(spec, { aliasDuplicateObjects: false }),
  files: {},
  isOriginal: false,
})

/** Returns a plan's spec as the user wrote it, or else generated from the stored spec. */
export const showPlannedSpec = async ({ db }: Context, row: ForecastRow): Promise<SpecText> => {
  const { written } = await readNote(db, row.id)
  return written === null ? madeFrom(readContent(row).spec) : { ...written, isOriginal: true }
}

/** Returns a cluster's last approved spec text, or a generated one if Drover has changed the spec since. */
export const showApprovedSpec = async ({ db }: Context, { name, spec }: ClusterRow): Promise<SpecText> => {
  for (const id of await readForecastIds(db, { cluster: name, isApproved: true, limit: LAST })) {
    const { written } = await readNote(db, id)
    const row = written === null ? null : await readForecast(db, id)
    if (written === null || row === null) continue
    if (isDeepStrictEqual(readContent(row).spec, spec)) return { ...written, isOriginal: true }
    break
  }
  return madeFrom(spec)
}
