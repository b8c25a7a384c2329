import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SERVERS = ['one', 'two', 'three']
const LONG_TIMEOUT = { timeoutMs: 900_000 }
const SPEC = `cluster: home
k3s:
  version: VERSION
servers:
  names: [${SERVERS.join(', ')}]
snapshots: false
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

/**
 * Makes new connections to the coordinator stall after a few kilobytes. The Drover agent's existing session
 * is unaffected.
 */
const STALL_UPLOADS = `nft -f - <<'END'
table inet stall {
  chain output {
    type filter hook output priority 0
    tcp dport 8443 tcp flags syn ct mark set 7
    ct mark 7 quota over 12 kbytes counter drop
  }
}
END`

describe.skipIf(skipOrFail())('a server loses power during a backup upload', () => {
  let site: Site
  let first = ''
  let lost = ''
  beforeAll(async () => {
    site = await openSite({
      name: 'resume',
      hosts: { one: 'server', two: 'server', three: 'server', spare: 'spare' },
    })
    await site.must(['apply', '-f', site.spec('home', SPEC), '--yes', '--wait'], LONG_TIMEOUT)
  })
  afterAll(() => site.close())

  const takeSnapshot = async (): Promise<{ name: string; host: string }> => {
    const output = await site.must(['snapshot', 'create', 'home'], LONG_TIMEOUT)
    const [, name = '', host = ''] = /took snapshot (\S+) .* on (\S+)/.exec(output) ?? []
    expect([...SERVERS, 'spare']).toContain(host)
    return { name, host }
  }
  const waitForBackup = (name: string): Promise<true> =>
    until(`the backup of ${name}`, async () =>
      new RegExp(`^${name} .*coordinator`, 'm').test(await site.must(['get', 'snapshots', 'home']))
        ? true
        : null,
    )
  const nodes = async (): Promise<string[]> => {
    const file = join(site.adminDir, 'home.kubeconfig')
    writeFileSync(file, await site.must(['kubeconfig', 'home', '--admin-kubeconfig']), { mode: 0o600 })
    const names = await site.kubectl(file, 'get', 'nodes', '-o', 'name')
    return names.trim().replaceAll('node/', '').split('\n').toSorted()
  }

  test('backups resume after a server that died during a backup upload is replaced', async () => {
    const { lab } = site
    first = (await takeSnapshot()).name
    await waitForBackup(first)
    for (const name of SERVERS) await lab.host(name).must(STALL_UPLOADS)
    lost = (await takeSnapshot()).host
    await until('the upload to stall', async () =>
      /counter packets [1-9]/.test(await lab.host(lost).must('nft list table inet stall')) ? true : null,
    )
    await lab.host(lost).powerCut()
    for (const name of SERVERS) if (name !== lost) await lab.host(name).must('nft delete table inet stall')
    // Retry until the replacement can be planned, because the two remaining servers may need a while to elect
    // an etcd leader.
    await until(
      'a plan that replaces it',
      async () => {
        const { stdout } = await site.drover(['replace', 'host', lost, '--with', 'spare'])
        return stdout.includes('Plan for') && !stdout.includes('ERROR') ? true : null
      },
      { limitMs: 300_000, everyMs: 2000, saw: () => site.must(['get', 'members', 'home']) },
    )
    await site.must(['replace', 'host', lost, '--with', 'spare', '--yes', '--wait'], LONG_TIMEOUT)
    const { name } = await takeSnapshot()
    await waitForBackup(name)
    expect(
      await site.must(['snapshot', 'download', 'home', name, '--to', join(site.adminDir, 'etcd.db')]),
    ).toContain('Saved to')
  })

  test("restoring a snapshot from before a server was replaced deletes the old server's Node", async () => {
    const output = await site.must(
      ['restore', 'home', '--snapshot', first, '--confirm', 'home', '--wait'],
      LONG_TIMEOUT,
    )
    expect(output).toMatch(new RegExp(`snapshot ${first} is \\d+ (?:s|min) old`))
    expect(output).toMatch(/node\.delete|delete the Node/)
    expect(await nodes()).toEqual([...SERVERS, 'spare'].filter((name) => name !== lost).toSorted())
  })
})
