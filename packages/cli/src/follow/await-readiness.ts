import type { Condition } from '@drover/protocol'
import { ENDS_BY_ITSELF } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import { Pending, waitFor } from '../client/wait-for.ts'
import type { Io } from '../io.ts'
import { sanitizeLine } from '../sanitize-text.ts'

/**
 * In two minutes, the kubelet repeats a failed pull or start several times, and the status stops blaming the
 * run. The hosts have their own limit for each stage of a start.
 */
const PATIENCE_MS = { fault: 120_000, unknown: 300_000, starting: 2 * 3_600_000 }
/** Each poll makes hosts run their checks, so a long wait polls less often. */
const MAX_EXTRA_PAUSE_MS = 10_000

const kindOf = ({ status, reason }: Condition): keyof typeof PATIENCE_MS => {
  if (status === 'False') return 'fault'
  return ENDS_BY_ITSELF.includes(reason) ? 'starting' : 'unknown'
}

const describe = ({ message, evidence }: Condition): string =>
  sanitizeLine([message.replace(/\.$/, ''), evidence ?? []].flat().join(': '))

/**
 * Waits until a cluster's Nodes are Ready, k3s's packaged components run and DNS answers, and throws the
 * cause of a lasting failure.
 */
export const awaitReadiness = async (io: Io, name: string, { hasDisplay = false } = {}): Promise<void> => {
  const began = io.now()
  let last = { kind: '', since: began }
  const poll = async (): Promise<undefined | Pending> => {
    const { obstacle } = await io.client().call('condition.readiness', { params: { name } })
    if (obstacle === null) return undefined
    const kind = kindOf(obstacle)
    if (kind !== last.kind) last = { kind, since: io.now() }
    if (io.now() - last.since >= PATIENCE_MS[kind])
      throw new CliError(3, `${name} isn't ready. ${describe(obstacle)}`, {
        remedy: sanitizeLine(`${obstacle.remedy ?? ''} To check again: drover doctor ${name}`.trim()),
      })
    await io.sleep(Math.min(MAX_EXTRA_PAUSE_MS, (io.now() - began) / 100))
    return new Pending(obstacle.reason === 'Checking' ? undefined : `  ${describe(obstacle)} …`)
  }
  await waitFor(io, { what: `${name} to be ready`, intervalMs: 500, poll, hasDisplay })
}
