import type { AddonSpec, GpuVendor, HostTraits } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { runPreflight } from '../preflight.ts'

type Setup = {
  readonly cards: readonly (readonly [GpuVendor, string | null])[]
  readonly traits?: HostTraits
  readonly label?: string
  readonly addon?: AddonSpec
  readonly isRunning?: true
}

const findingsOf = ({ cards, label, addon, isRunning, ...setup }: Setup): string => {
  const traits = {
    gpus: [...new Set(cards.map(([vendor]) => vendor))],
    gpuDrivers: cards.map(([vendor, driver]) => ({ vendor, driver })),
    gpuPlugins: [],
    nvidia: { runtime: false },
    ...setup.traits,
  }
  const hosts = [
    buildHost({ name: 'one', measured: { traits, usedPorts: isRunning ? ['tcp/6443 (k3s)'] : [] } }),
  ]
  const spec = buildSpec({
    ...(label === undefined ? {} : { nodes: { one: { labels: { gpu: label } } } }),
    ...(addon === undefined ? {} : { addons: [addon] }),
  })
  const { input } = buildPlannerInput({ hosts, spec })
  return runPreflight(isRunning ? convergedPlannerInput(input) : input)
    .map(({ said }) => said.code.replace('finding.', ''))
    .filter((code) => /gpu|nvidia|port/.test(code))
    .join(' ')
}

const chart = (name: string): AddonSpec => ({
  name: 'gpu',
  repository: 'https://charts.example.com',
  chart: name,
  version: '1.0.0',
})
const NOUVEAU = { cards: [['nvidia', 'nouveau']], label: 'auto' } as const
const NVIDIA = { cards: [['nvidia', 'nvidia']], label: 'auto', isRunning: true } as const
const ALL = 'gpu-driver nvidia-runtime gpu-plugin'

it.each<[string, Setup, string]>([
  ['a new host with a bare NVIDIA card', NOUVEAU, ALL],
  ['the same once k3s runs', { ...NOUVEAU, isRunning: true }, ALL],
  ['the same with the label gpu=true', { ...NOUVEAU, label: 'true', isRunning: true }, ALL],
  ['the same with the label gpu=false', { ...NOUVEAU, label: 'false', isRunning: true }, ''],
  ['a new host whose NVIDIA card has no label', { cards: [['nvidia', null]] }, 'gpu-driver nvidia-runtime'],
  ['a running host whose NVIDIA card has no label', { cards: [['nvidia', null]], isRunning: true }, ''],
  [
    'a runtime that came after k3s',
    { ...NVIDIA, traits: { nvidia: { runtime: true, known: false } } },
    'nvidia-restart gpu-plugin',
  ],
  [
    'a complete setup',
    { ...NVIDIA, traits: { nvidia: { runtime: true, known: true }, gpuPlugins: ['nvidia'] } },
    '',
  ],
  ['a plugin among the add-ons', { ...NVIDIA, addon: chart('nvidia-device-plugin') }, 'nvidia-runtime'],
  ["another vendor's plugin", { ...NVIDIA, addon: chart('amd-gpu') }, 'nvidia-runtime gpu-plugin'],
  ['a GPU operator', { ...NOUVEAU, addon: chart('gpu-operator') }, ''],
  ['a card for a virtual machine', { cards: [['nvidia', 'vfio-pci']], label: 'auto' }, ''],
  [
    'that card beside a bare one',
    {
      cards: [
        ['nvidia', 'vfio-pci'],
        ['nvidia', null],
      ],
      label: 'auto',
    },
    ALL,
  ],
  ['a Jetson', { cards: [], traits: { gpus: ['nvidia'] }, label: 'auto' }, 'nvidia-runtime gpu-plugin'],
  ["a desktop's graphics without a label", { cards: [['intel', null]] }, ''],
  ['an AMD card with its old driver', { cards: [['amd', 'radeon']], label: 'auto' }, 'gpu-driver gpu-plugin'],
  [
    'a label that picks the second vendor',
    {
      cards: [
        ['nvidia', null],
        ['intel', 'xe'],
      ],
      label: 'intel',
    },
    'gpu-plugin',
  ],
  ['a host without a GPU', { cards: [], label: 'auto' }, ''],
])('a plan names what pods lack to use the GPU: %s', (_what, setup, codes) =>
  expect(findingsOf(setup)).toBe(codes),
)
