import type { PlanResponse } from '@drover/protocol'
import { setNamedSecret } from '../actions/set-named-secret.ts'
import { readSecretValue } from '../input/read-secret-value.ts'
import type { Io } from '../io.ts'
import type { Session } from './session.ts'

/**
 * On a terminal, asks for the secrets that a plan lacks, because a new coordinator had no chance to get them.
 * Returns true if it stored any.
 */
export const askForMissingSecrets = async (
  { progress }: Pick<Session, 'progress'>,
  io: Io,
  { cluster, findings }: PlanResponse,
): Promise<boolean> => {
  const names = findings.flatMap(({ said: { code, args } }) =>
    code === 'finding.secret-missing' ? String(args['name']) : [],
  )
  if (names.length === 0 || !io.isTerminal) return false
  progress.pause()
  io.out(`The spec uses secrets that ${cluster} doesn't have yet.\n`)
  for (const name of names)
    await setNamedSecret(io, { cluster, name, value: await readSecretValue(io, name, {}) })
  progress.resume()
  return true
}
