import type { Omissions } from '@drover/protocol/volumes'
import { addToSurvey, startSurvey, type Survey } from '../../core/volumes/survey.ts'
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
  /** The files that have changed since this time, or may change unnoticed, are listed one by one. */
  readonly since?: number
}

/** Reads a volume's sizes and finds its database, without the folders that its backup leaves out. */
export const surveyVolume = async (
  host: Pick<HostReader, 'files'>,
  folder: AbsolutePath,
  { omit, deadline = Infinity, since = Infinity }: SurveyOptions,
): Promise<Survey> => {
  const omitted = (omit?.folders ?? []).map((path) => Buffer.from(`${path}/`).toString('latin1'))
  const survey = startSurvey(since)
  await host.files.search(folder, (file) => {
    const { path, storedBytes: bytes, changedMs } = file
    if (omitted.some((start) => path.startsWith(start))) return null
    const marksCache = omit?.caches === true && isCacheTag(file)
    const isMapped = since !== Infinity && file.isMapped()
    addToSurvey(survey, { path, bytes, changedMs, database: databaseOf(file), marksCache, isMapped })
    return performance.now() < deadline ? null : 'out of time'
  })
  return survey
}
