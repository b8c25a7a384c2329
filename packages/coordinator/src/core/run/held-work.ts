import { createMessage, type HeldWork, type Message, STEPS } from '@drover/protocol'
import { resumeJobCommandOf } from '@drover/protocol/volumes'
import type { OrderState } from './order.ts'

/** Names the one-time work that a finished `k3s.restore` hasn't started, each with the command that starts it. */
export const describeHeldWork = (order: {
  readonly id: string
  readonly kind: string
  readonly state: OrderState
}): readonly Message[] => {
  if (order.kind !== 'k3s.restore' || order.state.kind !== 'done') return []
  const { held } = STEPS['k3s.restore'].result.safeParse(order.state.result).data ?? {}
  if (held === undefined) return []
  if (held === null) return [createMessage('restore.held.unknown')]
  return [
    ...held.named.map((work) => describe(work, order.id)),
    ...(held.more === 0 ? [] : [createMessage('restore.held.more', { count: held.more })]),
  ]
}

const describe = ({ kind, namespace, name }: HeldWork, order: string): Message => {
  const kubectl = `kubectl -n ${namespace}`
  const work = `${namespace}/${name}`
  if (kind === 'Job')
    return createMessage('restore.held.job', {
      work,
      command: resumeJobCommandOf(namespace, name),
    })
  if (kind === 'Pod')
    return createMessage('restore.held.pod', {
      work,
      command: `${kubectl} get pod ${name} -o yaml | kubectl replace --force -f -`,
    })
  // A Job's name may be 11 characters longer than a CronJob's, and must differ from that after an earlier restore.
  return createMessage('restore.held.cron-job', {
    work,
    command: `${kubectl} create job ${name}-${order.slice(-6)} --from=cronjob/${name}`,
  })
}
