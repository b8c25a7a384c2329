import type { Omissions } from '@drover/protocol/volumes'
import { createShadowPlanner, type ShadowPlan } from '../../core/volumes/shadow-plan.ts'
import type { FoundFile } from '../files.ts'
import type { HostReader } from '../host.ts'
import type { AbsolutePath } from '../path.ts'
import { databaseOf } from './database-files.ts'

/** https://bford.info/cachedir/ */
const CACHE_SIGNATURE = 'Signature: 8a477f597d28d172789f06886806bc55'

const isCacheTag = ({ name, readStart }: FoundFile): boolean =>
  name === 'CACHEDIR.TAG' && readStart(CACHE_SIGNATURE.length) === CACHE_SIGNATURE

export type SurveyOptions = {
  readonly omit: Omissions | undefined
  /** By `performance.now`. The result then covers only a part of the volume. */
  readonly deadline?: number
}

/** Reads a volume's sizes and finds its database, without the folders that its backup leaves out. */
export const surveyVolume = async (
  host: Pick<HostReader, 'files'>,
  folder: AbsolutePath,
  { omit, deadline = Infinity }: SurveyOptions,
): Promise<ShadowPlan> => {
  const planner = createShadowPlanner(
    (omit?.folders ?? []).map((path) => Buffer.from(path).toString('latin1')),
  )
  await host.files.search(folder, (file) => {
    const marksCache = omit?.caches === true && isCacheTag(file)
    planner.add({ path: file.path, bytes: file.storedBytes, database: databaseOf(file), marksCache })
    return performance.now() < deadline ? null : 'out of time'
  })
  return planner.finish()
}
