import { formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'
import { desiredLabelsAndTaints } from './node-labels.ts'

type Gpus = readonly ('nvidia' | 'amd' | 'intel')[]
const agent = (name: string, at: number, gpus?: Gpus) =>
  buildHost({
    name,
    ip: `10.0.0.${String(at)}`,
    arch: name === 'jetson' ? 'arm64' : 'amd64',
    measured: gpus === undefined ? {} : { traits: { gpus: [...gpus] } },
  })
const hosts = [
  buildHost({ name: 'one' }),
  agent('rtx', 12, ['nvidia', 'intel']),
  agent('plain', 13, []),
  agent('old', 14),
  agent('jetson', 15, []),
]
const taint = { key: 'own', value: 'gpu', effect: 'NoSchedule' } as const
const spec = buildSpec({
  servers: { names: ['one'] },
  agents: {
    names: ['rtx', 'plain', 'old', 'jetson'],
    labels: { gpu: 'auto', tier: 'web' },
    taints: [{ ...taint, value: 'web' }],
  },
  nodes: { rtx: { taints: [taint] }, jetson: { labels: { tier: 'edge' } }, nobody: {} },
})

describe('desiredLabelsAndTaints', () => {
  const built = buildPlannerInput({ hosts, spec })
  const labelsAndTaintsOf = (name: string): readonly string[] => {
    const { labels, taints } = desiredLabelsAndTaints(built.input, hostIdOf(name))
    return [...labels, ...taints]
  }

  it("combines the labels and taints from the role, the host's entry and its hardware", () => {
    expect(labelsAndTaintsOf('one')).toEqual([])
    expect(labelsAndTaintsOf('rtx')).toEqual(['gpu=nvidia', 'tier=web', 'own=gpu:NoSchedule'])
    expect(labelsAndTaintsOf('plain')).toEqual(['tier=web', 'own=web:NoSchedule'])
    expect(labelsAndTaintsOf('jetson')).toEqual(['tier=edge', 'own=web:NoSchedule'])
  })

  it('the plan explains each detected gpu label, and keeps it while the host reports no GPU data', () => {
    const why = built.resolved.why
      .map(formatMessage)
      .filter((line) => line.includes('GPU') || line.includes('gpu'))
    expect(why).toEqual([
      'rtx gets the label gpu=nvidia, by its hardware',
      'plain has no GPU, so it gets no label gpu',
      expect.stringMatching(/^the Drover agent on old hasn't reported whether it has a GPU/),
      'jetson has no GPU, so it gets no label gpu',
    ])
    const unreported = hosts.map((host) => (host.name === 'rtx' ? agent('rtx', 12) : host))
    expect(buildPlannerInput({ hosts: unreported, spec, previous: built.resolved }).resolved.gpus).toEqual({
      [hostIdOf('rtx')]: 'nvidia',
    })
  })

  it("installs the binary for each host's own architecture", () => {
    const { artifacts } = built.resolved
    const installs = planRound(built.input).actions.flatMap(({ kind, host, params }) =>
      kind === 'binary.install' && 'arch' in params ? [[host, params.arch, params.sha256]] : [],
    )
    expect(installs).toContainEqual([hostIdOf('jetson'), 'arm64', artifacts.arm64?.binary])
    expect(installs).toContainEqual([hostIdOf('rtx'), 'amd64', artifacts.amd64?.binary])
  })

  it('the planner reports an unknown host under `nodes`, and an architecture without image archives', () => {
    const images = { amd64: [{ name: 'k3s-airgap-images-amd64.tar.zst', sha256: 'a'.repeat(64) }] }
    const found = (origin: 'release' | 'cache'): readonly string[] =>
      planRound({ ...built.input, spec: { ...spec, k3s: { ...spec.k3s, origin, images } } }).findings.map(
        ({ level, said: message }) => `${level} ${formatMessage(message)}`,
      )
    expect(found('release')).toContain('note nodes names nobody, but the cluster has no such host')
    expect(found('cache')).toContain(
      'asks k3s.images has archives for amd64 only, but jetson is arm64: it has to download its images',
    )
  })
})
