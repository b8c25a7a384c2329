import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'

describe('drover up and drover add host', () => {
  it.each([
    [['up', '--', '-oProxyCommand=id'], `"-oProxyCommand=id" isn't a host`],
    [['up', 'root@-x'], "isn't a host"],
    [['up', '$(id)@a'], "isn't a host"],
    [['up', 'a,b'], 'with spaces between them'],
    [['add', 'host', 'a;id'], "isn't a host"],
    [['add', 'host', 'a', '--coordinator', '-x'], `"-x" isn't a host`],
    [['add', 'host', 'a', '--label', 'k=$(id)'], "isn't a label"],
    [['up', 'a', '--label', '__proto__=x'], "isn't a label"],
    [['up', 'a', '--name', 'My Cluster'], '--name "My Cluster"'],
    [['up', 'a', 'b', '--servers', '2'], "isn't an odd number"],
    [['up', 'a', '--advertise', "a'b"], "isn't an address"],
    [['up', 'a', '--k3s-version', 'new'], "isn't a k3s version"],
  ])('%j is a usage error before any connection', async (argv, text) => {
    const { code, said } = await runCliCommand(argv)
    expect(said.err).toContain(text)
    expect(code).toBe(2)
  })
})
