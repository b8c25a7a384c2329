import { formatMessage } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import {
  enrolServerAndWorker,
  type ScriptedFleet,
  SMALL_SPEC,
  advanceOneSecond,
  advanceSecondsUntil,
} from '@drover/test/kit/coordinator/drive.ts'
import {
  connectHost,
  disconnectHost,
  enrolHost,
  makeScriptedHost,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import type { TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { maintenanceSiteOf } from '@drover/test/kit/coordinator/maintenance-site.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { readEvents } from '../../store/events.ts'
import { CATCH_UP_TASK } from './tasks.ts'
import { runTask } from '../../fleet/task-runner.ts'

const LATER = SMALL_SPEC.replace('v1.36.2', 'v1.36.3').replace('a'.repeat(64), 'b'.repeat(64))

/** A server and two agents. */
const withAgents = async (coordinator: TestCoordinator): Promise<ScriptedFleet> => {
  const { hosts, nodes } = await enrolServerAndWorker(coordinator)
  const more = makeScriptedHost({ name: 'node-3', ip: '10.0.0.13', labels: { role: 'worker' } })
  await enrolHost(coordinator, more)
  return { hosts: [...hosts, more], nodes }
}

describe('an agent node that is offline during a k3s upgrade', () => {
  const fixture = useSite(withAgents)
  const third = (): ScriptedHost => {
    const host = fixture.site.hosts[2]
    if (host === undefined) throw new Error('no third host')
    return host
  }
  const runningVersion = (host: ScriptedHost): string | undefined => host.facts.k3s?.runs
  const upgradeWithout = async (): Promise<void> => {
    await fixture.startRun()
    await fixture.until('done')
    await disconnectHost(fixture.coordinator, third())
    fixture.coordinator.clock.advance(61_000)
    for (const host of fixture.site.hosts.slice(0, 2))
      await connectHost(fixture.coordinator, host, fixture.site.nodes)
    await fixture.approve(await fixture.forecast(LATER))
    await fixture.until('done')
  }
  const comeBack = async (): Promise<void> => {
    await connectHost(fixture.coordinator, third(), fixture.site.nodes)
    await advanceOneSecond(fixture.coordinator, fixture.site)
    await runTask(fixture.coordinator.context, CATCH_UP_TASK)
  }
  const read = async (path: string): Promise<string> =>
    (await callApi(fixture.coordinator, `GET /api/v1/${path}`, { token: fixture.admin })).text

  it('a catch-up leaves a host alone that was changed by hand, and planning the approved spec repairs it', async () => {
    await upgradeWithout()
    third().facts = { ...third().facts, drift: { files: ['/etc/systemd/system/k3s-agent.service'] } }
    await comeBack()
    expect(await read('clusters/home')).toContain('that would undo a change made by hand to node-3')
    const plan = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/forecast', {
      token: fixture.admin,
      body: {},
    })
    await fixture.approve(plan)
    await fixture.until('done')
    expect([runningVersion(third()), third().facts.drift]).toEqual(['v1.36.3+k3s1', {}])
    expect(JSON.parse(await read('clusters/home/spec'))).toMatchObject({ text: LATER, isOriginal: true })
  })

  it('an upgrade skips an offline agent node, and a separate run upgrades it when it returns', async () => {
    await upgradeWithout()
    expect(fixture.site.hosts.map(runningVersion)).toEqual(['v1.36.3+k3s1', 'v1.36.3+k3s1', 'v1.36.2+k3s1'])
    const run = fixture.coordinator.context.state.runs.get('home')
    expect(run?.state).toEqual({ kind: 'done', left: [third().id] })
    expect(JSON.parse(await read(`runs/${run?.id ?? ''}`))).toMatchObject({ state: 'done', left: ['node-3'] })
    expect(await read('clusters/home')).toContain('finding.missed-turn')
    expect(await read('versions')).toContain('"later":["node-3"]')

    await runTask(fixture.coordinator.context, CATCH_UP_TASK)
    expect(fixture.coordinator.context.state.runs.get('home')).toBe(run)
    await comeBack()
    await fixture.until('done')
    expect(runningVersion(third())).toBe('v1.36.3+k3s1')
    expect(fixture.coordinator.context.state.runs.get('home')).toMatchObject({
      approvedBy: 'catch-up',
      state: { kind: 'done' },
    })
    expect(await read('clusters/home')).not.toContain('finding.missed-turn')
    const messages = (await readEvents(fixture.coordinator.context.db, 0, 1000)).map((event) =>
      formatMessage(event.said),
    )
    expect(messages).toContainEqual(
      expect.stringMatching(/^reconnected and catching up on run run-[a-z2-7]{16}: node-3$/),
    )
  })

  /** Starts the reboot of a host, whose last step fails. Returns the run's ID. */
  const stopRebootOf = async (name: string): Promise<string> => {
    const site = maintenanceSiteOf(fixture)
    for (const host of fixture.site.hosts)
      host.script = ({ kind }) => (kind === 'host.reboot' ? { code: 'step.tool' } : null)
    await site.drover(`reboot ${name} --yes`)
    await site.untilRun('asking')
    await site.until(() => site.cordoned().length === 0)
    await site.pass()
    return site.runId()
  }

  it('a skipped agent node catches up beside a run that has stopped on another host, which stays open', async () => {
    await upgradeWithout()
    await connectHost(fixture.coordinator, third(), fixture.site.nodes)
    const id = await stopRebootOf('node-2')
    await comeBack()
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => fixture.coordinator.context.state.runs.get('home')?.id === id,
    })
    expect(runningVersion(third())).toBe('v1.36.3+k3s1')
    expect(JSON.parse(await read(`runs/${id}`))).toMatchObject({ state: 'asking' })
  })

  it('a run that has left the skipped agent node half changed holds it, and the status says so', async () => {
    await upgradeWithout()
    await connectHost(fixture.coordinator, third(), fixture.site.nodes)
    const id = await stopRebootOf('node-3')
    await comeBack()
    expect(fixture.coordinator.context.state.runs.get('home')?.id).toBe(id)
    expect(await read('clusters/home')).toMatch(
      new RegExp(`finding.catch-up-blocked.*run ${id} has stopped: continue it with drover retry`),
    )
  })

  it("a skipped agent node isn't upgraded automatically when another host needs changes too", async () => {
    await upgradeWithout()
    const [, second] = fixture.site.hosts
    second.facts = { ...second.facts, config: { text: 'debug: true\n', overridden: {} } }
    await advanceOneSecond(fixture.coordinator, fixture.site)
    await comeBack()
    expect(fixture.coordinator.context.state.runs.get('home')?.approvedBy).toBe('admin-person')
    expect(await read('clusters/home')).toContain('finding.catch-up-blocked')
  })

  it("a skipped agent node that returns already up to date is removed from the run's skipped hosts", async () => {
    await upgradeWithout()
    const [, second] = fixture.site.hosts
    const { binary, k3s } = second.facts
    third().facts = { ...third().facts, binary, k3s }
    await comeBack()
    expect(fixture.coordinator.context.state.runs.get('home')?.state).toEqual({ kind: 'done' })
  })
})
