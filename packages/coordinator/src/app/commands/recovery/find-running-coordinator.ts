import {
  presentEpochStatement,
  signEpochStatement,
  toVerifyKey,
  verifyEpochStatement,
} from '@drover/protocol/node'
import type { CoordinatorKeys } from '../../../system/data-dir.ts'

const TIMEOUT_MS = 3_000

/** Looks for a coordinator with these keys. It is shown the lowest epoch, which has no effect on it. */
export const findRunningCoordinator = async (
  urls: readonly string[],
  keys: CoordinatorKeys,
): Promise<{ readonly url: string; readonly epoch: number } | null> => {
  const key = toVerifyKey(keys.signing.publicKey)
  const question = signEpochStatement({ epoch: 1, endpoints: [...urls] }, keys)
  const answers = await Promise.all(
    urls.map(async (url) => {
      const options = { proxies: null, signal: AbortSignal.timeout(TIMEOUT_MS) }
      const answer = await presentEpochStatement(new URL(url), question, options)
      const statement = answer === null || key === null ? null : verifyEpochStatement(answer, key)
      return statement === null ? [] : [{ url, epoch: statement.epoch }]
    }),
  )
  return answers.flat()[0] ?? null
}
