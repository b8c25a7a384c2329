import { formatMessage } from '@drover/protocol'
import { kubeletSettingsIn } from '@drover/protocol/files'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { fileOrdersFor, findSpecFile } from '../desired-state/spec-files.ts'
import { DISPLACED_PODS_CHECK } from './check-displaced-pods.ts'
import { checkKubeletSettings } from './check-settings.ts'
import { chooseMemoryReserve, resolveMemoryReserves } from './memory-reserve.ts'

const DROP_IN = '/var/lib/rancher/k3s/agent/etc/kubelet.conf.d/50-custom.conf'
const CONFIG = '/etc/rancher/k3s/kubelet.yaml'

const inputFor = (patch: object) =>
  buildPlannerInput({
    hosts: [buildHost({ name: 'one', ip: '10.0.0.11' })],
    spec: buildSpec({ servers: { names: ['one'], count: 1 }, reserveMemory: true, ...patch }),
  }).input

const dropInFor = (patch: object) => {
  const input = inputFor(patch)
  const order = fileOrdersFor(input, input.resolved.seed).find(({ path }) => path.includes('drover-memory'))
  return order && findSpecFile(input, order.sha256)
}

describe('the memory reserve', () => {
  it.each([
    [470, false, { agent: 333, eviction: 51 }],
    [950, false, { agent: 384, eviction: 100 }],
    [1930, false, { server: 1024, eviction: 100 }],
    [1930, true, { server: 1216 }],
    [7800, false, { server: 1792, agent: 768, eviction: 205 }],
    [7950, false, { server: 1792 }],
    [257_000, false, { server: 4096, agent: 2048, eviction: 500 }],
  ])('of a host with %d MB (coordinator: %s) is %j', (memoryMb, runsCoordinator, reserve) => {
    expect(chooseMemoryReserve(memoryMb, runsCoordinator)).toMatchObject(reserve)
  })

  it("is a drop-in that keeps k3s's disk thresholds, and only with reserveMemory", () => {
    expect(dropInFor({})).toMatch(/kubeReserved:\n {2}memory: \d+Mi\n[^]*nodefs.available: 5%/)
    expect(dropInFor({ reserveMemory: false })).toBeUndefined()
  })

  it.each([
    { options: { 'kubelet-arg': ['system-reserved=cpu=1,memory=1Gi'] } },
    { files: [{ path: DROP_IN, content: 'systemReserved:\n  cpu: 1\n  memory: 1Gi\n' }] },
  ])("isn't added to the user's own in %j", (patch) => {
    expect(dropInFor(patch)).not.toContain('kubeReserved')
    expect(checkKubeletSettings(inputFor(patch))).toMatchObject([{ level: 'note' }])
  })

  it('changes only when a user applies the spec', () => {
    const { resolved, ...input } = inputFor({})
    const memoryReserves = { [resolved.seed]: { server: 1, agent: 1, eviction: 1 } }
    const again = { ...input, previous: { ...resolved, memoryReserves }, followsAddresses: true }
    expect(resolveMemoryReserves({ ...again, unasked: true }, resolved.roles)).toEqual({ memoryReserves })
    expect(resolveMemoryReserves(again, resolved.roles).memoryReserves).toEqual(resolved.memoryReserves)
  })

  it('is compared with the running pods only if it grows', () => {
    const input = inputFor({})
    expect(DISPLACED_PODS_CHECK.params({ ...input, approved: input })).toBeNull()
    expect(
      DISPLACED_PODS_CHECK.params({ ...input, approved: inputFor({ reserveMemory: false }) }),
    ).toMatchObject({
      nodes: [{ name: 'one' }],
    })
  })

  it("is compared together with the user's own", () => {
    const own = inputFor({ options: { 'kubelet-arg': ['kube-reserved=cpu=1,memory=3Gi'] } })
    const drovers = inputFor({})
    const { server } = drovers.resolved.memoryReserves[drovers.resolved.seed]
    expect(DISPLACED_PODS_CHECK.params({ ...drovers, approved: own })).toBeNull()
    expect(DISPLACED_PODS_CHECK.params({ ...own, approved: drovers })?.nodes[0].lessMb).toBe(3072 - server)
  })
})

it.each([
  ['{ "kubeReserved": {\n"cpu": "1",\n"memory": "1Gi" } }', ['kubeReserved']],
  ['kubeReserved:\r\n  cpu: 1\r\nevictionHard: { memory.available: 1Gi }', ['evictionHard']],
  ['# shutdownGracePeriod: 1s\nenforceNodeAllocatable:\n- pods', []],
  ['enforceNodeAllocatable: []\nfeatureGates: { GracefulNodeShutdown: true }', ['enforceNodeAllocatable']],
])('the kubelet file %j sets %j', (text, settings) => {
  expect(kubeletSettingsIn(text)).toEqual(settings)
})

it.each([
  [DROP_IN, { files: [{ path: DROP_IN, content: 'shutdownGracePeriodByPodPriority: []' }] }],
  [
    CONFIG,
    {
      options: { 'kubelet-arg': [`config=${CONFIG}`] },
      files: [{ path: CONFIG, content: 'shutdownGracePeriod: 180s' }],
    },
  ],
  ['kubelet-arg feature-gates', { options: { 'kubelet-arg': ['feature-gates=GracefulNodeShutdown=false'] } }],
])('the plan warns if %s conflicts with shutdownGraceSeconds', (source, patch) => {
  expect(checkKubeletSettings(inputFor(patch))).toEqual([])
  const [found] = checkKubeletSettings(inputFor({ ...patch, shutdownGraceSeconds: 60 }))
  expect(formatMessage(found.said)).toMatch(new RegExp(`^${source} sets .* on one, which conflicts`))
})
