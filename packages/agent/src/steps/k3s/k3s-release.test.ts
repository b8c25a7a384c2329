import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { K3S_LAYOUT } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { expect, it } from 'vitest'

const fresh = createPreparedHostFactory()
const UNIT = '/run/systemd/system/k3s-etcd-snapshot'

/** Releases a running server. `calls` has what was done to timers. */
const release = async ({ isEtcd = true, isDisabled = true, hasFailure = false }) => {
  const root = await fresh('k3s.release')
  if (isEtcd) mkdirSync(`${root}${K3S_LAYOUT.data}/server/db/etcd/member/wal`, { recursive: true })
  const dropIn = `${root}${K3S_LAYOUT.dropIn}`
  const others = readFileSync(dropIn, 'utf8').replace(/^etcd-disable-snapshots.*\n/m, '')
  writeFileSync(dropIn, `${others}etcd-disable-snapshots: ${String(isDisabled)}\n`)
  const calls: string[] = []
  const base = fakeHostAt(root)
  const host = withHostOverrides(base, {
    units: {
      state: async (unit) =>
        unit === 'k3s'
          ? { ...(await base.units.state(unit)), pid: 812 }
          : { ...(await base.units.state(unit)), active: calls.length > 0 ? 'active' : 'inactive' },
      start: async (unit) => {
        calls.push(`start ${unit}`)
        if (hasFailure) throw new Error('systemd timed out')
      },
      stop: async (unit) => void calls.push(`stop ${unit}`),
    },
  })
  const { type } = await executeStepOnFakeHost({ root, order: orderForCase('k3s.release'), host })
  const path = `${root}${UNIT}.service`
  return { type, calls, service: existsSync(path) ? readFileSync(path, 'utf8') : null }
}

it('a released etcd server gets snapshots from a timer for as long as its k3s process lives', async () => {
  const { type, calls, service } = await release({})
  expect([type, calls]).toEqual(['DONE', ['start k3s-etcd-snapshot.timer']])
  expect(service).toMatch(/ConditionPathExists=\/proc\/812\n.*etcd-snapshot save.*etcd-snapshot prune/s)
})

it.each([{ isEtcd: false }, { isDisabled: false }])('a server with %j needs no timer', async (state) => {
  expect(await release(state)).toEqual({ type: 'DONE', calls: [], service: null })
})

it('a release that is undone leaves no timer', async () => {
  expect(await release({ hasFailure: true })).toEqual({
    type: 'FAILED',
    calls: ['start k3s-etcd-snapshot.timer', 'stop k3s-etcd-snapshot.timer'],
    service: null,
  })
})
