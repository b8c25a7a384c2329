import { mkdirSync, writeFileSync } from 'node:fs'
import { K3S_LAYOUT } from '@drover/protocol'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { createFakeHost } from '@drover/test/kit/fake-host/fake-host.ts'
import { expect, it } from 'vitest'
import { readK3sConfigFact } from './config.ts'

const fresh = createPreparedHostFactory()

it.each([
  ['kubelet-arg: "true"\nlog: "/a"\nmax-pods: "77"\n', ['kubelet-arg', 'max-pods']],
  ['cluster-cidr: [10.42.0.0/16, "fd42::/56"]\nkubelet-arg: ["true", "x=2"]\n', ['kubelet-arg', 'node-ip']],
  ['log: "/a"\nwith-node-id: "true"\n', ['with-node-id']],
  ['kubelet-arg: [max-pods=77]\nnewer-flag: "1"\n', undefined],
])('the adopted config %j has the damaged keys %j', async (adopted, keys) => {
  const root = await fresh('k3s.merge-settings')
  writeFileSync(`${root}${K3S_LAYOUT.adopted}`, adopted)
  expect((await readK3sConfigFact(createFakeHost({ root })))?.damaged).toEqual(keys)
})

it("reading the k3s config doesn't fail on a directory that is named like a drop-in file", async () => {
  const root = await fresh('k3s.merge-settings')
  mkdirSync(`${root}/etc/systemd/system/k3s.service.d/old.conf`, { recursive: true })
  mkdirSync(`${root}${K3S_LAYOUT.dropIns}/70-old.yaml`)
  expect(await readK3sConfigFact(createFakeHost({ root }))).toMatchObject({ overridden: {} })
})
