import { DroverError, k3sUnitOf } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { readK3sLog } from '../../host/read/k3s-fault.ts'
import { waitUntilK3sUp } from '../k3s/wait-until-up.ts'
import { checkQuorumForRestart } from '../preconditions/etcd-quorum.ts'
import type { StepContext } from '../shared/step.ts'

type Context = Pick<StepContext<'k3s.rotate'>, 'elapsed' | 'signal' | 'reportProgress'>

const UNIT = k3sUnitOf('server')

/** Two minutes of polls. k3s logs an event for every 50 Secrets, which take it about ten seconds. */
const MAX_SILENT_POLLS = 60

const isEvent = (line: string): boolean => /Secrets(?:Progress|UpdateError)/.test(line)

/** Only a restart returns k3s to the stage before. Forcing the request instead could remove two keys. */
const restart = async (host: HostWriter, context: Context, cursor: string): Promise<void> => {
  const blocker = await checkQuorumForRestart(host)
  if (blocker !== null) throw new DroverError(blocker.code, blocker.said)
  context.reportProgress('re-encryption has stopped; restarting k3s to begin it again')
  await host.units.restart(UNIT)
  await waitUntilK3sUp(host, context, { role: 'server', cursor, restarts: 0 })
}

/**
 * Returns a function to call at each poll while k3s reports that it is re-encrypting Secrets. k3s stays in
 * that stage for ever after an error, and only logs an event. The function throws that error, and restarts a
 * k3s that makes no progress, once.
 */
export const watchReencryption = async (host: HostWriter, context: Context): Promise<() => Promise<void>> => {
  let { cursor } = await host.units.log(UNIT, '')
  let [silentPolls, hasRestarted] = [0, false]
  return async () => {
    const log = await readK3sLog(host, 'server', { after: cursor, isWanted: isEvent })
    cursor = log.cursor
    const failure = log.lines.find((line) => line.includes('SecretsUpdateError'))
    if (failure !== undefined) {
      const error = /failed to update secret: ((?:[^"\\]|\\.)*)/.exec(failure)?.[1] ?? failure
      const message = `k3s couldn't re-encrypt a Secret: ${error.replaceAll(/\\(.)/g, '$1')}`
      throw new DroverError('k3s.keys', message, { evidence: failure })
    }
    silentPolls = log.lines.length > 0 ? 0 : silentPolls + 1
    if (silentPolls < MAX_SILENT_POLLS) return
    if (hasRestarted)
      throw new DroverError('k3s.keys', 'k3s has stopped re-encrypting Secrets, also after a restart')
    ;[silentPolls, hasRestarted] = [0, true]
    await restart(host, context, cursor)
  }
}
