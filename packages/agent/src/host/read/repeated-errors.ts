import { redactSecrets } from '@drover/protocol'
import { toShortToken } from '../../core/k3s/install/token.ts'
import {
  type ErrorHistory,
  repeatedErrorsOf,
  type RepeatRule,
  withErrorsIn,
} from '../../core/k3s/repeated-errors.ts'
import type { HostReader } from '../host.ts'
import { HOST_PATHS } from './k3s-markers.ts'
import { readSecretMask } from './secret-mask.ts'

/** Takes the new lines of k3s's log, and returns the errors that it keeps logging, with secrets masked. */
export type RepeatedErrorTracker = (
  host: Pick<HostReader, 'files'>,
  read: { readonly lines: readonly string[]; readonly now: number },
) => Promise<readonly string[]>

const maskSecrets = async (
  host: Pick<HostReader, 'files'>,
  texts: readonly string[],
): Promise<readonly string[]> => {
  const mask = await readSecretMask(host)
  const files = await Promise.all(
    [HOST_PATHS.serverToken, HOST_PATHS.agentToken].map((path) => host.files.text(path)),
  )
  const tokens = files.map((text) => toShortToken(text ?? '').trim())
  return texts.map((text) => redactSecrets(mask(text), tokens))
}

export const createRepeatedErrorTracker = (rule: RepeatRule): RepeatedErrorTracker => {
  let history: ErrorHistory = new Map()
  return async (host, read) => {
    history = withErrorsIn(history, read, rule)
    const errors = repeatedErrorsOf(history, rule, read.now)
    return errors.length === 0 ? errors : maskSecrets(host, errors)
  }
}
