import { expect, it } from 'vitest'
import { createHealthHost } from '../../../../../test/kit/resident/health-host.ts'
import { createComponentCheck, PACKAGED_COMPONENTS } from './packaged-components.ts'

const MINUTE = 60_000
const TRAEFIK = '/apis/apps/v1/namespaces/kube-system/deployments/traefik'

const podWith = (phase: string, reason: string, message = '') => ({
  metadata: { uid: '1' },
  spec: { nodeName: 'node-1' },
  status: {
    phase,
    containerStatuses: [{ ready: false, state: { waiting: { reason, message } }, lastState: {} }],
  },
})
const CREATING = podWith('Pending', 'ContainerCreating')
const BACKING_OFF = podWith('Pending', 'ImagePullBackOff', 'Back-off pulling image "proxy:1"')

const pulling = (lastTimestamp: string, count = 1) => ({
  type: 'Normal',
  reason: 'Pulling',
  message: 'Pulling image "proxy:1"',
  lastTimestamp,
  count,
})
const warning = (lastTimestamp: string, reason: string) => ({
  type: 'Warning',
  reason,
  message: 'why',
  lastTimestamp,
})

/** Checks Traefik. Without `hasDeployment`, the pods are those of its Helm jobs. */
const setUp = ({ hasDeployment = true } = {}) => {
  const { serve, context } = createHealthHost()
  const check = createComponentCheck(PACKAGED_COMPONENTS[3])
  if (hasDeployment) serve(TRAEFIK, { status: {} })
  const show = (pods: readonly object[], events: readonly object[] = []) => {
    serve('/api/v1/namespaces/kube-system/pods', { items: pods })
    serve('/api/v1/namespaces/kube-system/events', { items: events })
  }
  const at = async (minutes: number) => {
    const { reason = 'passed', evidence = '' } = await check(await context({ now: minutes * MINUTE }))
    return `${reason}: ${evidence}`
  }
  return { serve, show, at }
}

const PULLING = 'ComponentStarting: pulling the image proxy:1'

it('a first pull may take most of an hour', async () => {
  const { show, at } = setUp()
  show([CREATING], [warning('1', 'FailedCreatePodSandBox'), pulling('2')])
  expect([await at(0), await at(45)]).toEqual([PULLING, PULLING])
  expect(await at(55)).toBe('ComponentUnavailable: it is still pulling the image proxy:1')
})

it('a component that has worked is missed after five minutes of pulling', async () => {
  const { serve, show, at } = setUp()
  serve(TRAEFIK, { status: { availableReplicas: 1 } })
  await at(0)
  serve(TRAEFIK, { status: {} })
  show([CREATING], [pulling('1')])
  expect([await at(1), await at(7)]).toEqual([PULLING, expect.stringMatching(/^ComponentUnavailable/)])
})

it("a pod that can't be created fails after three minutes, with the kubelet's warning", async () => {
  const { show, at } = setUp()
  show([CREATING], [warning('1', 'FailedMount')])
  expect([await at(0), await at(4)]).toEqual([
    'ComponentStarting: creating its pod: FailedMount: why',
    'ComponentUnavailable: FailedMount: why',
  ])
})

it('a failed pull counts as starting again only during its first few new attempts', async () => {
  const { show, at } = setUp()
  const seen = []
  for (const events of [
    [pulling('1'), warning('1', 'Failed')],
    [warning('1', 'Failed'), pulling('2', 2)],
    [warning('3', 'Failed'), pulling('4', 4)],
  ]) {
    show([BACKING_OFF], events)
    seen.push(await at(0))
  }
  const failing = 'ImagePullFailing: ImagePullBackOff: proxy:1'
  expect(seen).toEqual([failing, PULLING, failing])
})

it("each stage of Traefik's installation has its own time", async () => {
  const { serve, show, at } = setUp({ hasDeployment: false })
  const waitingForCrds = podWith('Running', 'CrashLoopBackOff')
  const installing = 'ComponentStarting: installing its Helm chart'
  show([waitingForCrds, CREATING], [pulling('1')])
  expect([await at(0), await at(20)]).toEqual([PULLING, PULLING])
  show([waitingForCrds])
  expect([await at(21), await at(27)]).toEqual([installing, installing])
  expect(await at(29)).toMatch(/^ComponentUnavailable: k3s's Helm job/)
  serve(TRAEFIK, { status: {} })
  show([CREATING])
  expect(await at(30)).toBe('ComponentStarting: creating its pod')
})

it("a sandbox that can't be created is named at once, and fails after 90 s", async () => {
  const { show, at } = setUp()
  show([CREATING], [warning('1', 'FailedCreatePodSandBox'), { ...pulling('2'), reason: 'SandboxChanged' }])
  expect([await at(0), await at(1.5)]).toEqual([
    'ComponentStarting: creating its pod: FailedCreatePodSandBox: why',
    'PodSandboxFailing: FailedCreatePodSandBox: why',
  ])
})

it('a running pod gets time to become ready', async () => {
  const { show, at } = setUp()
  show([podWith('Running', '')])
  expect([await at(0), await at(2)]).toEqual([
    'ComponentStarting: waiting for its pod to become ready',
    'ComponentUnavailable: none of its pods is ready',
  ])
})

const withOneReadyPod = (status: object) => ({
  metadata: { generation: 2 },
  spec: { replicas: 2 },
  status: { observedGeneration: 2, replicas: 2, updatedReplicas: 2, availableReplicas: 1, ...status },
})
const CRASHING = podWith('Running', 'CrashLoopBackOff')
const CRASH = 'ComponentStarting: waiting for its pod to become ready: CrashLoopBackOff'
const ROLLING = 'ComponentStarting: rolling out its pods'
const IMAGE_FAULT = 'ImagePullFailing: ImagePullBackOff: proxy:1'
const HAS_OLD_POD = { updatedReplicas: 1 }

it.each([
  ["a new pod's image is missing", HAS_OLD_POD, [BACKING_OFF], [IMAGE_FAULT, IMAGE_FAULT]],
  ['a new pod crashes', HAS_OLD_POD, [CRASHING], [CRASH, 'ComponentDegraded: CrashLoopBackOff']],
  ['a new pod pulls slowly', HAS_OLD_POD, [CREATING], [PULLING, PULLING]],
  ['an old pod is left', { replicas: 3, availableReplicas: 3 }, [], [ROLLING, 'passed: ']],
  ['a change is still unseen', { observedGeneration: 1, availableReplicas: 2 }, [], [ROLLING, 'passed: ']],
  ['a replica has no Node', {}, [{ status: { phase: 'Pending' } }], ['passed: ', 'passed: ']],
])('a component with a ready pod is judged now and 20 minutes later, when %s', async (...row) => {
  const [, status, pods, expected] = row
  const { serve, context } = createHealthHost()
  const check = createComponentCheck(PACKAGED_COMPONENTS[0])
  serve(TRAEFIK.replace('traefik', 'coredns'), withOneReadyPod(status))
  serve('/api/v1/namespaces/kube-system/pods', { items: pods })
  if (pods[0] === CREATING) serve('/api/v1/namespaces/kube-system/events', { items: [pulling('1')] })
  const results = [await check(await context()), await check(await context({ now: 20 * MINUTE }))]
  expect(results.map(({ reason = 'passed', evidence = '' }) => `${reason}: ${evidence}`)).toEqual(expected)
})

it("an available Traefik is still starting while its Helm job runs, or ServiceLB's pod is pending", async () => {
  const { serve, show, at } = setUp()
  serve(TRAEFIK, withOneReadyPod({ availableReplicas: 2 }))
  const seen = []
  for (const pods of [[podWith('Running', '')], [CREATING], []]) {
    show(pods, [pulling('1')])
    seen.push(await at(0))
  }
  expect(seen).toEqual(['ComponentStarting: installing its Helm chart', PULLING, 'passed: '])
})
