import { expect, it } from 'vitest'
import { DiagnosedPodSchema, eventCauseOf, statusCauseOf } from './pod-cause.ts'

const NOW = Date.parse('2026-05-04T10:00:00Z')

const podWith = (container: object, spec: object = { nodeName: 'one' }, conditions: object[] = []) =>
  DiagnosedPodSchema.parse({
    metadata: { name: 'web-1' },
    spec,
    status: { conditions, containerStatuses: [{ name: 'web', restartCount: 5, ...container }] },
  })
const exit = (reason: string, finishedAt = '2026-05-04T09:59:00Z') => ({
  terminated: { reason, exitCode: 137, finishedAt, message: 'password=hunter2' },
})
const unscheduled = (message: string) => podWith({}, {}, [{ type: 'PodScheduled', status: 'False', message }])

it.each([
  ['a container that a reboot has ended', podWith({ state: exit('Unknown') }), undefined],
  ['a crash of last month', podWith({ lastState: exit('Error', '2026-04-01T00:00:00Z') }), undefined],
  [
    'a container that its liveness probe has just killed',
    podWith({ lastState: exit('Error') }),
    'CrashLoopBackOff',
  ],
  ['an exit before its back-off shows', podWith({ state: exit('OOMKilled') }), 'OOMKilled'],
  [
    'a missing Secret',
    podWith({ state: { waiting: { reason: 'CreateContainerConfigError' } } }),
    'ContainerNotCreated',
  ],
  [
    'a missing claim',
    unscheduled('0/1 nodes are available: persistentvolumeclaim "a" not found.'),
    'VolumeMountFailing',
  ],
  ['a full cluster', unscheduled('0/1 nodes are available: 1 Insufficient memory.'), 'Unschedulable'],
])('%s has the cause %#', (_, pod, reason) => {
  const cause = statusCauseOf(pod, NOW)
  expect(cause?.reason).toBe(reason)
  expect(JSON.stringify(cause ?? null)).not.toContain('hunter2')
})

it("a failed probe's evidence leaves out what the application printed", () => {
  const warning = 'Unhealthy: Readiness probe failed: password=hunter2'
  expect(eventCauseOf(podWith({}), { kind: 'creating', warning }).evidence).toBe('Readiness probe failed')
})
