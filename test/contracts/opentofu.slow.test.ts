import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { filesNamedIn } from '../../packages/cli/src/input/read-manifests.ts'
import { bundle } from '../../scripts/bundle/bundle.ts'
import { SMALL_SPEC } from '../kit/coordinator/drive.ts'
import { openTofuSite } from '../kit/coordinator/opentofu-site.ts'

const hasTools = ['tofu', 'jq'].every((tool) => spawnSync(tool, ['--version']).status === 0)
if (!hasTools) console.log("opentofu: skipped, because it needs jq and conda-forge's opentofu on the PATH")

const specWith = (roles: string): string => SMALL_SPEC.replace(/^servers:.*\nagents:.*$/m, roles)
const BY_LABEL = specWith('servers: { names: [server-1] }\nagents: { select: { role: agent } }')
const SERVERS = ['server-1', 'server-2', 'server-3']
const serversNamed = (names: readonly string[]): string => specWith(`servers: { names: [${names.join()}] }`)

const WITH_FILES = `${serversNamed(['server-1'])}addons:
  - { name: mine, manifest: apps/my app.yaml }
  - { name: chart, chart: web, repo: "https://charts.example.org", version: 1.0.0, values: values.yaml, ca: ca.pem }
files: { path: /etc/rancher/k3s/notes.txt, from: notes.txt }
`

describe.skipIf(!hasTools)('the OpenTofu module', () => {
  let cli = ''
  // The module calls the CLI often, and the bundle starts many times faster than the sources.
  beforeAll(async () => {
    const folder = mkdtempSync(join(tmpdir(), 'drover-cli-'))
    cli = join(folder, 'drover.cjs')
    await bundle({ program: 'cli', outFile: cli, version: '0.1.0' })
    return () => rmSync(folder, { recursive: true })
  })

  it('plans to apply the spec again after a change to any file that it names, and to no other', async () => {
    const site = await openTofuSite(cli)
    const names = filesNamedIn(WITH_FILES).map(({ name }) => name)
    expect(names).toHaveLength(4)
    for (const name of names) site.write(name, 'first')
    site.stubCli()
    await site.mustApply([], WITH_FILES)
    site.write('README.md', 'unrelated')
    expect(await site.hasChanges()).toBe(false)
    for (const name of names) {
      site.write(name, 'second')
      expect([name, await site.hasChanges()]).toEqual([name, true])
      site.write(name, 'first')
    }
  })

  it("applies a spec every time if OpenTofu can't read it", async () => {
    const site = await openTofuSite(cli)
    site.stubCli()
    await site.mustApply([], `\`\`\`yaml\n${WITH_FILES}\`\`\`\n`)
    expect(await site.hasChanges()).toBe(true)
  })

  it('drains an agent that a label selects before its machine is destroyed, and frees its name', async () => {
    const site = await openTofuSite(cli)
    await site.addOtherHost('agent-9')
    await site.mustApply(['server-1', 'agent-1', 'agent-2'], BY_LABEL)
    await site.mustApply(['server-1', 'agent-2'], BY_LABEL)
    expect(site.destroyed).toEqual([{ name: 'agent-1', ranK3s: false }])
    expect(site.steps()).toContain('node.drain agent-1')
    await site.mustApply(['server-1', 'agent-1', 'agent-2'], BY_LABEL)
    expect(await site.members()).toEqual(['agent-1', 'agent-2', 'agent-9', 'server-1'])
    expect(await site.hasChanges()).toBe(false)
  })

  it("destroys no machine whose volume can't move, until discard_claims names it", async () => {
    const site = await openTofuSite(cli)
    await site.mustApply(['server-1', 'agent-1', 'agent-2'], BY_LABEL)
    await site.setVolumes('agent-1', ['shop/data'])
    const refused = await site.apply(['server-1', 'agent-2'], BY_LABEL)
    expect(refused.output).toContain("shop/data can't move")
    expect(site.destroyed).toEqual([])
    await site.tofu('apply', '-auto-approve', '-var=discard_claims=["shop/data"]')
    expect(site.destroyed).toEqual([{ name: 'agent-1', ranK3s: false }])
  })

  it('destroys no server while the spec keeps it, and then shrinks etcd first', async () => {
    const site = await openTofuSite(cli)
    await site.mustApply(SERVERS, serversNamed(SERVERS))
    // The second attempt starts from the state that a failed one has left.
    for (const spec of [serversNamed(SERVERS), serversNamed(['server-3'])]) {
      expect(await site.apply(['server-1'], spec)).toMatchObject({
        code: 1,
        output: expect.stringMatching(/would stay in the cluster: (?:server-2 )?server-3/) as string,
      })
      expect([site.destroyed, await site.members()]).toEqual([[], SERVERS])
    }
    expect(await site.drover('get', 'hosts', '-o', 'json')).toContainEqual(
      expect.objectContaining({
        name: 'server-3',
        labels: expect.objectContaining({ role: 'server' }) as object,
      }),
    )
    await site.mustApply(['server-1'], serversNamed(['server-1']))
    expect(site.destroyed.map(({ ranK3s }) => ranK3s)).toEqual([false, false])
    expect(await site.members()).toEqual(['server-1'])
  })

  it('swaps a server in one apply, and destroys all machines without changing the cluster', async () => {
    const site = await openTofuSite(cli)
    await site.mustApply(SERVERS, serversNamed(SERVERS))
    const swapped = ['server-1', 'server-2', 'server-4']
    await site.mustApply(swapped, serversNamed(swapped))
    expect([site.destroyed, await site.members()]).toEqual([[{ name: 'server-3', ranK3s: false }], swapped])
    expect(await site.tofu('destroy', '-auto-approve')).toMatchObject({ code: 0 })
    expect([site.destroyed.length, await site.members()]).toEqual([4, swapped])
  })

  it('keeps a machine whose drain fails, also after the user gives up scaling down', async () => {
    const site = await openTofuSite(cli)
    await site.mustApply(['server-1', 'agent-1'], BY_LABEL)
    site.host('server-1').script = ({ kind }) => (kind === 'node.drain' ? { code: 'node.drain' } : null)
    expect(await site.apply(['server-1'], BY_LABEL)).toMatchObject({ code: 1 })
    expect([site.steps().includes('node.drain agent-1'), site.destroyed]).toEqual([true, []])
    await site.mustApply(['server-1', 'agent-1'], BY_LABEL)
    expect(await site.members()).toEqual(['agent-1', 'server-1'])
  })

  it('removes agents whose machines are already dead', async () => {
    const site = await openTofuSite(cli)
    await site.mustApply(['server-1', 'agent-1', 'agent-2', 'agent-3'], BY_LABEL)
    await site.powerOff('agent-1', 'agent-2')
    await site.mustApply(['server-1'], BY_LABEL)
    expect(site.destroyed).toHaveLength(3)
    expect(await site.drover('get', 'hosts', '-o', 'json')).toMatchObject([{ name: 'server-1' }])
  })

  it('destroys nothing while a leaving server is dead, and prints the command that replaces it', async () => {
    const site = await openTofuSite(cli)
    await site.mustApply(SERVERS, serversNamed(SERVERS))
    await site.powerOff('server-3')
    const swapped = ['server-1', 'server-2', 'server-4']
    const { code, output } = await site.apply(swapped, serversNamed(swapped))
    expect([code, site.destroyed]).toEqual([1, []])
    const command = /drover (replace host server-3 --with server-4)/.exec(output)?.[1] ?? output
    await site.drover(...command.split(' '), '--yes', '--wait', '-o', 'json')
    await site.mustApply(swapped, serversNamed(swapped))
    expect([site.destroyed.length, await site.members()]).toEqual([1, swapped])
  })
})
