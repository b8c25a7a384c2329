import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { findPrintedCommands, splitAdvice } from '../printed-commands.ts'
import type { Step } from './draw.ts'
import { isApiUp } from './k3s-cluster.ts'
import { runSequence } from './sequences.ts'
import { ModelSite } from './site.ts'
import { MINUTE } from './specs.ts'

const statusOf = async (site: ModelSite, cluster: string) => (await site.cli('status', cluster)).out
const commandsIn = (status: string) => [...new Set(splitAdvice(status).flatMap(findPrintedCommands))]

describe('the status of a cluster in trouble', { timeout: 120_000 }, () => {
  let template: ModelSite
  beforeAll(async () => void (template = await ModelSite.createTemplate()), 120_000)
  afterAll(() => template.removeTemplate())

  const after = async (steps: readonly Step[], inspect?: (site: ModelSite) => Promise<unknown>) =>
    expect(await runSequence(template, steps, inspect)).toBeNull()

  it('has one count and one command when two of three servers die during a change', () =>
    after(['apply home', 'tick home', 'tick home', 'lose home 2', 'lose home 1'], async (site) => {
      await site.pass(4 * MINUTE)
      const status = await statusOf(site, 'home')
      const counts = [...status.matchAll(/(\d) of (?:its )?3 (?:servers|voters)/g)].map(([, count]) => count)
      expect([...new Set(counts)]).toEqual(['1'])
      expect(commandsIn(status)).toEqual([
        `drover cancel ${site.state.runs.get('home').id} && drover restore home --latest --without home-2 home-3`,
      ])
    }))

  it.each<[string, string, Step[], string]>([
    ['an agent', 'edge', ['grow edge 5', 'wait edge', 'lose edge 2'], 'drover replace host edge-7'],
    ['the only server and its agent', 'edge', ['lose edge 0', 'lose edge 0'], 'drover replace host edge-1'],
    [
      'all servers',
      'home',
      ['lose home', 'lose home', 'lose home'],
      'drover replace host home-1 home-2 home-3',
    ],
  ])('has one command for the loss of %s, which works', (...[, cluster, steps, command]) =>
    after([...steps, 'wait home'], async (site) => {
      expect(commandsIn(await statusOf(site, cluster))).toEqual([command])
    }),
  )

  it("cancels a run that waits for a dead host, before it restores that host's volume", () =>
    after(['declare-off edge 1', 'router edge', 'wait edge'], async (site) => {
      expect(commandsIn(await statusOf(site, 'edge'))).toContain(
        `drover cancel ${site.state.runs.get('edge').id} && drover volume restore edge --lost`,
      )
    }))

  it('keeps the API up when one server gets a new address after a repair that the database lacks', () =>
    after(
      ['backup home', 'repair home', 'wait home', 'restore home', 'lease home 0', 'wait home'],
      async (site) => {
        const { afterTick } = site
        const states = new Set<boolean>()
        site.afterTick = () => (states.add(isApiUp(site.siteOf('home'))), afterTick())
        expect(await statusOf(site, 'home')).not.toContain('too few servers')
        await site.must('apply', 'home', '--yes')
        await site.pass(20 * MINUTE)
        expect([...states]).toEqual([true])
      },
    ))

  it('fails --check for a cancelled upgrade, also after other runs', () =>
    after(['upgrade home', 'cancel home', 'drain home', 'uncordon home', 'wait home'], async (site) => {
      const { json } = await site.api('GET /api/v1/clusters/home/conditions')
      const { code, out } = await site.cli('status', 'home', '--check')
      expect([json['healthy'], code, out]).toEqual([
        false,
        3,
        expect.stringMatching(/^The upgrade was stopped/),
      ])
    }))

  it('alerts with the command that continues a stopped run', () =>
    after(['failing-steps edge 4', 'apply edge', 'hour edge'], async (site) => {
      const { id } = site.state.runs.get('edge')
      expect((await site.openAlerts()).flatMap(({ lines }) => lines)).toContain(`Next: drover retry ${id}.`)
    }))

  it.each<Step>([
    'rotate home 2',
    'restore-snapshot edge 2',
    'shrink home 1',
    'reboot-all home 1',
    'coordinator-host-lost home 0',
  ])('is healthy in the end, after the event has had an effect: %s', (step) => {
    const inspect = async (_: ModelSite, effective?: readonly Step[]) => expect(effective).toEqual([step])
    return after(['restore home', step], inspect)
  })
})
