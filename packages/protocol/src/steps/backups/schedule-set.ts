import * as z from 'zod'
import { ClusterNameSchema } from '../../base/ids.ts'
import { DROVER_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { ScheduleSchema, serializeSchedules } from '../../schedule/schedule.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/** Replaces all of a host's schedules. The host keeps running them while the coordinator is unreachable. */
export const scheduleSetStep = defineStep({
  kind: 'schedule.set',
  summary:
    "Replaces the schedules of the host, which runs them itself, even while it can't reach the coordinator; an empty list removes them.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema.describe('must be the cluster of the claim'),
      schedules: z
        .array(ScheduleSchema)
        .max(8)
        .refine(
          (all) => new Set(all.map(({ name }) => name)).size === all.length,
          'two schedules have the same name',
        ),
    }),
  result: () =>
    z.strictObject({
      digest: z.string().nullable().describe('SHA-256 of the schedules as canonical JSON; null: none'),
    }),
  class: () => 'prepare',
  describe: ({ schedules }) => {
    const [first] = schedules
    if (first === undefined) return createMessage('step.schedule.set.none')
    const args = {
      names: schedules.map(({ name }) => name).join(', '),
      cron: first.cron,
      zone: first.timeZone,
    }
    return first.offsetS === undefined
      ? createMessage('step.schedule.set', args)
      : createMessage('step.schedule.set.later', { ...args, seconds: first.offsetS })
  },
  touches: ({ schedules }) => [
    { what: 'file', name: DROVER_LAYOUT.schedules, how: schedules.length === 0 ? 'removed' : 'made' },
  ],
  effect: (_view, host, { schedules }) => ({
    hosts: { [host]: { schedule: serializeSchedules(schedules) } },
  }),
  undo: 'undoes',
  example: {
    cluster: EXAMPLE_CLUSTER,
    schedules: [
      {
        name: 'snapshot',
        cron: '0 */6 * * *',
        timeZone: 'UTC',
        jitterS: 300,
        kind: 'snapshot.take',
        params: { datastore: 'sqlite' },
        keep: 8,
      },
    ],
  },
})
