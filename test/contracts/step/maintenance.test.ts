import { rmSync, writeFileSync } from 'node:fs'
import type { HostWriter } from '@drover/agent'
import type { TypedOrder } from '@drover/protocol'
import { expect, it } from 'vitest'
import { readK3sEventLog } from '../../kit/fake-host/fake-host.ts'
import { readHostState, updateHostState } from '../../kit/fake-host/host-state.ts'
import { executeStepOnFakeHost } from './execute-order.ts'
import { createPreparedHostFactory } from './prepared-hosts.ts'
import { fakeHostAt, orderForCase } from './step-case.ts'

const fresh = createPreparedHostFactory()
const order = orderForCase('host.reboot')

it("a host that has restarted doesn't reboot again, even before its Drover agent has counted the boot", async () => {
  const root = await fresh('host.reboot')
  rmSync(`${root}/run/drover/agent-state.json.boot`)
  expect(await executeStepOnFakeHost({ root, order })).toMatchObject({ type: 'DONE' })
  expect(readK3sEventLog(root)).toEqual([])
})

it('a container reboots although its steps see another boot ID than its Drover agent', async () => {
  const root = await fresh('host.reboot')
  writeFileSync(`${root}/proc/sys/kernel/random/boot_id`, 'abc\n')
  await executeStepOnFakeHost({ root, order })
  expect(readK3sEventLog(root)).toEqual(['reboot'])
})

it("a host whose Drover agent is disabled isn't rebooted", async () => {
  const root = await fresh('host.reboot')
  writeFileSync(`${root}/etc/systemd/system/drover-agent.service`, '[Service]\n')
  expect(await executeStepOnFakeHost({ root, order })).toMatchObject({ code: 'reboot.no-return' })
  expect(readK3sEventLog(root)).toEqual([])
})

it("a host is powered off although its Drover agent wouldn't start again", async () => {
  const root = await fresh('host.reboot')
  writeFileSync(`${root}/etc/systemd/system/drover-agent.service`, '[Service]\n')
  const powerOff = { ...order, params: { ...order.params, powerOff: true } } as typeof order
  expect(await executeStepOnFakeHost({ root, order: powerOff })).toMatchObject({ type: 'DONE' })
  expect(readK3sEventLog(root)).toEqual(['reboot'])
})

it('a reboot that systemd refuses fails with its reason', async () => {
  const root = await fresh('host.reboot')
  const real = fakeHostAt(root)
  const refusal = { code: 1, stdout: '', stderr: 'Operation inhibited by "backup"\n', timedOut: false }
  const host: HostWriter = { ...real, tools: { ...real.tools, change: async () => refusal } }
  expect(await executeStepOnFakeHost({ root, order, host })).toMatchObject({
    code: 'reboot.failed',
    message: 'systemctl reboot failed: Operation inhibited by "backup"',
  })
})

it("node.uncordon lifts a user's cordon only with `always`", async () => {
  const root = await fresh('node.uncordon')
  updateHostState(root, (state) => void (state.marked = []))
  await executeStepOnFakeHost({ root, order: orderForCase('node.uncordon') })
  expect(readHostState(root).nodes['two']).toBe(true)
  const again = orderForCase('node.uncordon', 1)
  await executeStepOnFakeHost({
    root,
    order: { ...again, params: { ...again.params, always: true } } as TypedOrder,
  })
  expect(readHostState(root).nodes['two']).toBe(false)
})
