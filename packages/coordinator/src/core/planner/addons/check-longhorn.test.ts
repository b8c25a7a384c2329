import { formatMessage } from '@drover/protocol'
import { BARE_HOST_FACTS, buildHost, type TestHostSpec } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkAddonRequirements } from './check-addons.ts'

const found = (patch: Omit<TestHostSpec, 'name'>): readonly string[] => {
  const { input } = buildPlannerInput({
    hosts: [buildHost({ name: 'one', ...patch })],
    spec: buildSpec({ addons: [{ name: 'longhorn' }] }),
  })
  return checkAddonRequirements(input).map(({ said: message }) => formatMessage(message))
}

it('reports hosts on which Longhorn volumes would fail', () => {
  expect(
    found({ measured: { traits: { volumeTools: { iscsid: true, nfs: true, multipathd: false } } } }),
  ).toEqual([])
  const volumeTools = { iscsid: false, nfs: false, multipathd: true, freeMb: 5_000 }
  expect(found({ measured: { traits: { volumeTools }, modules: { iscsi_tcp: 'missing' } } })).toEqual([
    "one lacks iscsid and an NFS client, which Longhorn's volumes need",
    "the kernel of one has no module iscsi_tcp, so Longhorn can't attach volumes there",
    "multipathd on one can take the disks of Longhorn's volumes, which then can't be mounted",
    'one has only 4 GiB free for volumes, and Longhorn leaves a quarter of each disk unused',
  ])
})

it("the Longhorn check doesn't report missing OS packages that Drover can install itself", () => {
  const measured = { traits: { volumeTools: { iscsid: false, nfs: false, multipathd: false } } }
  expect(found({ measured, facts: { ...BARE_HOST_FACTS, installable: ['longhorn'] } })).toEqual([])
})

it("a host's iSCSI initiator name isn't taken for a clone of itself", () => {
  const volumeTools = {
    iscsid: true,
    nfs: true,
    multipathd: false,
    initiator: 'iqn.1993-08.org.debian:01:ab',
  }
  expect(found({ measured: { traits: { volumeTools } } })).toEqual([])
})
