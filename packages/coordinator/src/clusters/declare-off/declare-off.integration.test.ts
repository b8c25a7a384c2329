import { setImmediate } from 'node:timers/promises'
import type { Order } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { enrolThreeServersAndWorker, LARGE_SPEC, runStateOf } from '@drover/test/kit/coordinator/drive.ts'
import { maintenanceSiteOf, runMaintainedHosts } from '@drover/test/kit/coordinator/maintenance-site.ts'
import {
  copyDatabaseManually,
  restartAsTakeover,
  restoreDatabaseBackup,
} from '@drover/test/kit/coordinator/restore-backup.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedNodes } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { nodeNameOf } from '@drover/test/kit/coordinator/scripted-orders.ts'
import { useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { advanceRollouts } from '../../automation/rollouts/advance-rollouts.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { runTask } from '../../fleet/task-runner.ts'
import { REINSTATE_TASK } from './reinstate-task.ts'

const FREED = {
  pods: [
    { name: 'shop/db-0', state: 'freed' },
    { name: 'shop/files-0', state: 'local-volume' },
  ],
  volumes: [{ name: 'pvc-1', isDetached: true }],
  omitted: 0,
}

const flat = (text: string): string => text.replaceAll(/\s+/g, ' ')

describe('drover declare-off', () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  const { host } = useHealth(fixture)
  let site: ReturnType<typeof maintenanceSiteOf>

  const nodeOf = (name: string): ScriptedNodes[string] & { declaredOff?: true } =>
    fixture.site.nodes[name] ?? expect.unreachable()
  const stepsOf = (kind: string): string[] => fixture.ledger().filter((line) => line.endsWith(kind))

  const changeTaint = (order: Order) => {
    if (order.kind === 'node.declare-off') {
      nodeOf(nodeNameOf(order)).declaredOff = true
      return FREED
    }
    if (order.kind !== 'node.reinstate') return undefined
    const wasOff = nodeOf(nodeNameOf(order)).declaredOff === true
    delete nodeOf(nodeNameOf(order)).declaredOff
    return { wasOff }
  }

  /** Lets the hosts answer until the promise settles. A slow machine mustn't make their probes time out. */
  const served = async <T>(promise: Promise<T>): Promise<T> => {
    const { context } = fixture.coordinator
    const { hostWaitTimeoutMs } = context
    Object.assign(context, { hostWaitTimeoutMs: 60_000 })
    const settled = promise.then(() => true)
    while (!(await Promise.race([settled, setImmediate(false)]))) await runMaintainedHosts(fixture, site)
    Object.assign(context, { hostWaitTimeoutMs })
    await site.pass()
    return promise
  }
  const drover = (line: string) => served(site.drover(line))
  const reinstate = () => served(runTask(fixture.coordinator.context, REINSTATE_TASK))
  const status = async (): Promise<string> => flat((await site.drover('status')).out)

  const cutPower = async (name: string): Promise<void> => {
    site.stuck.add(name)
    await disconnectHost(fixture.coordinator, host(name))
    nodeOf(name).ready = false
    await site.pass()
  }
  const powerOn = async (name: string): Promise<void> => {
    site.stuck.delete(name)
    nodeOf(name).ready = true
    await site.pass()
  }

  const bringUp = async (spec: string): Promise<void> => {
    await fixture.approve(await fixture.forecast(spec))
    await fixture.until('done')
    site = maintenanceSiteOf(fixture)
    for (const one of fixture.site.hosts) {
      one.probeOutcome = () => 'timeout'
      one.result = changeTaint
    }
    await site.pass()
  }

  describe('three servers and an agent', () => {
    beforeEach(() => bringUp(LARGE_SPEC))

    it('a dead host is declared off after a warning, shown in the status, and reinstated when it is back', async () => {
      await cutPower('node-3')
      const unconfirmed = await drover('declare-off node-3')
      expect([unconfirmed.code, stepsOf('node.declare-off')]).toEqual([3, []])
      expect(unconfirmed.out).toContain("Silence doesn't prove that it is off")
      const { code, out } = await drover('declare-off node-3 --yes')
      expect([code, stepsOf('node.declare-off').length]).toEqual([0, 1])
      expect(out).toContain('pod shop/db-0: freed')
      expect(out).toContain("pod shop/files-0: deleted, but can't start elsewhere")
      expect(await status()).toContain('node-3 is declared off')
      await reinstate()
      expect(stepsOf('node.reinstate')).toEqual([])
      await powerOn('node-3')
      expect(await status()).toContain('node-3 is back, but takes no pods')
      await reinstate()
      await reinstate()
      expect([nodeOf('node-3').declaredOff, stepsOf('node.reinstate').length]).toEqual([undefined, 1])
      expect(await status()).not.toContain('node-3 is')
    })

    it.each([
      ['its Drover agent is connected', () => site.stuck.clear()],
      ['its Node is Ready', () => void Object.assign(nodeOf('node-3'), { ready: true, cordoned: true })],
      ['its etcd member is active', () => void Object.assign(host('node-1').facts, { peers: ['100013'] })],
      [
        '10.0.0.13 refused a connection from node-2 to port 22',
        () => void (host('node-2').probeOutcome = ({ port }) => (port === 22 ? 'refused' : 'timeout')),
      ],
    ])('the command is refused if %s', async (reason, arrange) => {
      await cutPower('node-3')
      arrange()
      await site.pass()
      const { code, err } = await drover('declare-off node-3 --yes')
      expect([code, flat(err), stepsOf('node.declare-off')]).toEqual([1, expect.stringContaining(reason), []])
    })

    it('the command is refused if no other host answers the request to probe it', async () => {
      await cutPower('node-3')
      const { err } = await site.drover('declare-off node-3 --yes')
      expect(err).toContain('no other host reported whether it can reach node-3')
    })

    it("the server's refusal at the last moment is printed with its remedy", async () => {
      await cutPower('node-2')
      const message = 'node-2 may still be running: its kubelet is renewing its Lease'
      for (const one of fixture.site.hosts) one.script = () => ({ code: 'declare-off.answers', message })
      const { code, err } = await drover('declare-off node-2 --yes')
      expect([code, flat(err)]).toEqual([1, expect.stringMatching(/renewing its Lease.*drover drain node-2/)])
    })

    it('a pod that Kubernetes has not deleted makes the command fail, and the JSON names it', async () => {
      await cutPower('node-2')
      const freed = { ...FREED, pods: [{ name: 'shop/db-0', state: 'remains' }] }
      for (const one of fixture.site.hosts) one.result = () => freed
      const { code, out } = await drover('declare-off node-2 --yes -o json')
      expect([code, JSON.parse(out)]).toMatchObject([
        1,
        { declaration: { host: 'node-2', state: 'off', freed } },
      ])
    })

    it('the command is refused without a quorum', async () => {
      await cutPower('node-3')
      await cutPower('node-4')
      const { facts } = host('node-1')
      host('node-1').facts = { ...facts, k3s: facts.k3s && { ...facts.k3s, state: 'starting' } }
      await site.pass()
      expect((await drover('declare-off node-3 --yes')).err).toContain(
        'no online server of home has a working',
      )
    })

    it("the command is refused if the servers' Drover agents are too old", async () => {
      await cutPower('node-2')
      const { state } = fixture.coordinator.context
      applyChanges(state, { hosts: [...state.hosts.values()].map((one) => ({ ...one, capability: 13 })) })
      expect((await site.drover('declare-off node-2 --yes')).err).toContain('is older than 0.41.0')
    })

    it('--undo removes the taint of a host that is still off', async () => {
      await cutPower('node-2')
      await drover('declare-off node-2 --yes')
      expect((await drover('declare-off node-2 --undo')).out).toBe('node-2 is no longer declared off.\n')
      expect((await drover('declare-off node-2 --undo')).out).toBe("node-2 isn't declared off.\n")
    })

    it("a viewer can't declare a host off, and a declaration can't be read under another host's name", async () => {
      await cutPower('node-2')
      const post = (token: string) =>
        served(callApi(fixture.coordinator, 'POST /api/v1/hosts/node-2/declare-off', { token, body: {} }))
      expect((await post(await fixture.coordinator.token('viewer'))).status).toBe(403)
      const id = String((await post(fixture.admin)).json['id'])
      const read = (name: string) =>
        callApi(fixture.coordinator, `GET /api/v1/hosts/${name}/declare-off/${id}`, { token: fixture.admin })
      expect([(await read('node-2')).status, (await read('node-3')).status]).toEqual([200, 404])
    })

    const loseDuringReboot = async (line: string): Promise<void> => {
      site.stuck.add('node-3')
      await site.drover(line)
      await advanceRollouts(fixture.coordinator.context, new AbortController().signal)
      await site.until(() => site.log.includes('reboot node-3'))
      await cutPower('node-3')
      expect((await drover('declare-off node-3 --yes')).code).toBe(0)
    }

    it.each([
      ['a run', 'reboot node-3 node-4 --yes'],
      ['a rollout', 'reboot --all --yes'],
    ])(
      'the command works while %s waits for the host, and the next host goes only once the taint is gone',
      async (_, line) => {
        await loseDuringReboot(line)
        await powerOn('node-3')
        for (let second = 0; second < 10; second += 1) await site.pass()
        expect(site.log).not.toContain('drain node-4')
        await reinstate()
        await site.untilRun('done')
        expect(site.log).toContain('reboot node-4')
      },
    )

    it("a run's cancellation leaves the declaration, which ends with the host's return", async () => {
      await loseDuringReboot('reboot node-3 --yes')
      await site.drover(`cancel ${site.runId()}`)
      await site.until(() => site.cordoned().length === 0)
      expect(nodeOf('node-3').declaredOff).toBe(true)
      await powerOn('node-3')
      await reinstate()
      expect([runStateOf(fixture.coordinator), nodeOf('node-3').declaredOff]).toEqual([
        'cancelled',
        undefined,
      ])
    })

    it('a host that is declared off can be drained, and stays cordoned after its return', async () => {
      await cutPower('node-2')
      await drover('declare-off node-2 --yes')
      await site.drover('drain node-2 --yes')
      await site.untilRun('done')
      await powerOn('node-2')
      await reinstate()
      expect([nodeOf('node-2').declaredOff, site.cordoned()]).toEqual([undefined, ['node-2']])
    })

    it.each([
      ['the restore of an older database', (file: string) => restoreDatabaseBackup(fixture, file)],
      ['a takeover', () => restartAsTakeover(fixture)],
      ['a clock jump of six hours', () => site.pass(21_600)],
    ])('after %s, the host is still declared off, and is reinstated when it is back', async (_, disturb) => {
      const file = await copyDatabaseManually(fixture)
      await cutPower('node-2')
      await drover('declare-off node-2 --yes')
      await disturb(file)
      await site.pass()
      await reinstate()
      expect(await status()).toContain('node-2 is declared off')
      await powerOn('node-2')
      await reinstate()
      expect(nodeOf('node-2').declaredOff).toBeUndefined()
    })

    it('another server removes the taint if the first one fails to', async () => {
      await cutPower('node-2')
      await drover('declare-off node-2 --yes')
      for (const one of fixture.site.hosts)
        one.script = () => (stepsOf('node.reinstate').length === 1 ? {} : null)
      await powerOn('node-2')
      await reinstate()
      expect([nodeOf('node-2').declaredOff, stepsOf('node.reinstate').length]).toEqual([undefined, 2])
    })
  })

  it.each([
    ['node-1', 'node-1 is the only server of home'],
    ['node-3', 'node-3 is in no cluster'],
    ['node-9', 'there is no host called node-9'],
  ])('with a single server, declaring %s off fails: %s', async (name, message) => {
    await bringUp(LARGE_SPEC.replace(', node-3, node-4', ''))
    await cutPower('node-1')
    expect(await drover(`declare-off ${name} --yes`)).toMatchObject({
      code: 1,
      err: expect.stringContaining(message) as string,
    })
  })
})
