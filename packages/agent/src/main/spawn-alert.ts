import { TIME_LIMITS_MS } from '@drover/protocol'
import type { UnitsWriter } from '../host/units.ts'
import type { WatchAlert } from '../resident/coordinator-watch.ts'
import { childInvocation } from '../runner/launcher.ts'

/**
 * Sends an alert from a child process (`program`), because the long-running agent process loads no CA
 * certificates and decrypts no secrets.
 */
export const createAlertSender =
  (units: Pick<UnitsWriter, 'run'>, program: string) =>
  (alert: WatchAlert): Promise<string | null> =>
    units
      .run({
        ...childInvocation(program, ['send-alert']),
        title: 'alert',
        stdin: JSON.stringify(alert),
        limitSeconds: TIME_LIMITS_MS.program / 1000,
      })
      .then(({ code, stderr }) => (code === 0 ? null : stderr.replace('drover-agent: ', '').trim()), String)
