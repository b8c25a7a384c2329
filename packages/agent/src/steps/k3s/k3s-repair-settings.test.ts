import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { K3S_LAYOUT, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { createFakeHost } from '@drover/test/kit/fake-host/fake-host.ts'
import { expect, it } from 'vitest'
import { readK3sConfigFact } from '../../facts/readers/config.ts'

const KIND = 'k3s.repair-settings'
const fresh = createPreparedHostFactory()

const hostWith = async (adopted: string, originals: Readonly<Record<string, string>>): Promise<string> => {
  const root = await fresh(KIND)
  rmSync(`${root}${K3S_LAYOUT.beforeDrover}`, { recursive: true })
  mkdirSync(`${root}${K3S_LAYOUT.beforeDrover}`)
  for (const [name, text] of Object.entries(originals))
    writeFileSync(`${root}${K3S_LAYOUT.beforeDrover}/${name}`, text)
  writeFileSync(`${root}${K3S_LAYOUT.adopted}`, adopted)
  return root
}
const order = (keys: readonly string[]): TypedOrder =>
  ({ ...orderForCase(KIND, 0), params: { ...STEP_TEST_PARAMS[KIND], keys } }) as TypedOrder

it.each<[string, string, Readonly<Record<string, string>>, string]>([
  [
    'an argument from the unit',
    '# head\nkubelet-arg: "true"\n# mine\nlog: "/a"\nmax-pods: "77"\n',
    {
      'k3s.service': "ExecStart=/usr/local/bin/k3s \\\n    server \\\n\t'--kubelet-arg=--max-pods=77' \\\n\n",
    },
    '# head\nkubelet-arg:\n  - "max-pods=77"\n# mine\nlog: "/a"\n',
  ],
  [
    'arguments from several files, in their order',
    'kubelet-arg:\n  - "true"\n  - "a=1"\n  - "true"\nx: "1"\ny: "true"\n',
    { 'config.yaml': 'kubelet-arg: [--x=1, a=1]', '10-more.yaml': 'kubelet-arg+: --y' },
    'kubelet-arg:\n  - "x=1"\n  - "a=1"\n  - "y"\n',
  ],
  [
    'a list that was partly corrected by hand',
    'kubelet-arg: ["true", "x=2"]\n',
    { 'config.yaml': 'kubelet-arg: [--x=1, --y=1]' },
    'kubelet-arg:\n  - "y=1"\n  - "x=2"\n',
  ],
  [
    'stray keys that are flags of k3s',
    'bind-address: "0.0.0.0"\nkube-scheduler-arg: ["true", "true"]\nv: ["2", "4"]\n',
    { 'config.yaml': 'v: 2\nkube-scheduler-arg: [--bind-address=0.0.0.0, --v=4]' },
    'kube-scheduler-arg:\n  - "bind-address=0.0.0.0"\n  - "v=4"\nv:\n  - "2"\n',
  ],
  [
    'a stray key that is left after a correction by hand',
    'kubelet-arg: [x=1, v=4]\nv: 2\nx: "1"\n',
    { 'config.yaml': 'kubelet-arg: [--x=1, --v=4]' },
    'kubelet-arg: [x=1, v=4]\nv: 2\n',
  ],
  ['with-node-id', 'log: "/a"\nwith-node-id: "true"\n', {}, 'log: "/a"\n'],
])(
  'the k3s.repair-settings step repairs the adopted k3s config: %s',
  async (...[, adopted, originals, repaired]) => {
    const root = await hostWith(adopted, originals)
    const { repairable = [] } = (await readK3sConfigFact(createFakeHost({ root }))) ?? {}
    expect(await executeStepOnFakeHost({ root, order: order(repairable) })).toMatchObject({ type: 'DONE' })
    expect(readFileSync(`${root}${K3S_LAYOUT.adopted}`, 'utf8')).toBe(repaired)
    expect(await readK3sConfigFact(createFakeHost({ root }))).not.toHaveProperty('repairable')
  },
)

it("damaged k3s settings are not repairable if the pre-adoption config wasn't saved", async () => {
  const root = await hostWith('cluster-cidr: [10.42.0.0/16, "fd42::/56"]\nkubelet-arg: "true"\n', {})
  const config = await readK3sConfigFact(createFakeHost({ root }))
  expect(config).toMatchObject({ damaged: ['kubelet-arg', 'node-ip'] })
  expect(config).not.toHaveProperty('repairable')
})

it("reading the k3s config doesn't fail on a directory that is named like a drop-in file", async () => {
  const root = await fresh(KIND)
  mkdirSync(`${root}/etc/systemd/system/k3s.service.d/old.conf`, { recursive: true })
  mkdirSync(`${root}${K3S_LAYOUT.dropIns}/70-old.yaml`)
  expect(await readK3sConfigFact(createFakeHost({ root }))).toMatchObject({ overridden: {} })
})

it('k3s.repair-settings fails and changes nothing if more settings are damaged than it was asked to fix', async () => {
  const root = await fresh(KIND)
  const before = readFileSync(`${root}${K3S_LAYOUT.adopted}`, 'utf8')
  expect(await executeStepOnFakeHost({ root, order: order(['kubelet-arg']) })).toMatchObject({
    code: 'k3s.adopt',
  })
  expect(readFileSync(`${root}${K3S_LAYOUT.adopted}`, 'utf8')).toBe(before)
})
