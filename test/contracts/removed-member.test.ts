import { describe, expect, it } from 'vitest'
import { flushHostReportsTask } from '../../packages/coordinator/src/fleet/host-reports.ts'
import { runCliAgainst } from '../kit/cli/connected-io.ts'
import { enrolThreeServersAndWorker, LARGE_SPEC } from '../kit/coordinator/drive.ts'
import { copyDatabaseManually, restoreDatabaseBackup } from '../kit/coordinator/restore-backup.ts'
import { connectHost, enrolHost, makeScriptedHost } from '../kit/coordinator/scripted-host.ts'
import { maintenanceSiteOf } from '../kit/coordinator/maintenance-site.ts'
import { useSite } from '../kit/coordinator/use-site.ts'

const WITH_AGENT = LARGE_SPEC.replace('{ select: { role: worker } }', '{ names: [node-2] }')
const WITHOUT_AGENT = WITH_AGENT.replace(/^agents:.*\n/m, '')

describe('a member that was removed after the backup of a restored database', () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  const drover = async (line: string): Promise<string> => {
    const { out, err } = await runCliAgainst({ ...fixture, token: fixture.admin }, line.split(' '))
    return `${out}${err}`.replaceAll(/\s+/g, ' ')
  }
  const apply = async (spec: string): Promise<void> => {
    const plan = await fixture.forecast(spec)
    expect(await fixture.approve(plan)).toMatchObject({ status: 201 })
    await maintenanceSiteOf(fixture).untilRun('done')
  }
  const removeAndRestore = async (names: readonly string[], takeOut: () => Promise<void>): Promise<void> => {
    await apply(WITH_AGENT)
    await flushHostReportsTask(fixture.coordinator.context, new AbortController().signal)
    const backup = await copyDatabaseManually(fixture)
    await takeOut()
    for (const name of names) await drover(`remove host ${name} --yes`)
    await restoreDatabaseBackup(fixture, backup)
    const hosts = fixture.site.hosts.filter(({ name }) => !names.includes(name))
    Object.assign(fixture.site, { hosts })
    for (const host of hosts) await connectHost(fixture.coordinator, host, fixture.site.nodes)
    await fixture.coordinator.plan()
  }
  const hostNames = (): string[] =>
    [...fixture.coordinator.context.state.hosts.values()].map(({ name }) => name).toSorted()

  it('an agent is named, and is left out even by the spec in the backup', async () => {
    await removeAndRestore(['node-2'], () => apply(WITHOUT_AGENT))
    const report = await drover('recovery')
    expect(report).toMatch(/node-2 was removed after the backup.* drover apply -f SPEC/)
    expect(report).not.toContain("haven't reported")
    expect(await drover('status')).toContain('node-2 was removed after the backup')
    await apply(WITH_AGENT)
    expect(hostNames()).toEqual(['node-1', 'node-3', 'node-4'])
    expect(await drover('recovery')).not.toContain('node-2')
  })

  it('a server is left out by the spec that has its replacement', async () => {
    const spare = makeScriptedHost({ name: 'node-5', ip: '10.0.0.15' })
    await enrolHost(fixture.coordinator, spare)
    Object.assign(fixture.site, { hosts: [...fixture.site.hosts, spare] })
    const newer = WITH_AGENT.replace('node-4', 'node-5')
    await removeAndRestore(['node-4'], () => apply(newer))
    await apply(newer)
    expect(hostNames()).toEqual(['node-1', 'node-2', 'node-3', 'node-5'])
  })

  it('the report has the command that forgets a cluster whose servers were all removed', async () => {
    await removeAndRestore(['node-1', 'node-3', 'node-4'], async () => {
      await drover('delete cluster home --confirm home')
      await fixture.until('done')
    })
    const [, command = ''] =
      /drover (\w+ cluster home --without(?: node-\d)+)/.exec(await drover('recovery')) ?? []
    expect(await drover(`${command} --yes`)).toContain('started')
    await fixture.until('done')
    expect([[...fixture.coordinator.context.state.clusters.keys()], hostNames()]).toEqual([[], ['node-2']])
  })
})
