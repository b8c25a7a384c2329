import { EXAMPLE_RULESET } from '@drover/protocol'
import { removeFakeHostDir, fakeHostAt, createFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { afterEach, expect, test } from 'vitest'
import { absolutePath } from './path.ts'
import { interceptMutations } from './intercept-mutations.ts'

const roots: string[] = []
afterEach(() => roots.splice(0).forEach(removeFakeHostDir))

/** Returns a host that records every mutation, and blocks it if `isVetoed`. */
const watched = (isVetoed = false) => {
  const root = createFakeHostDir()
  roots.push(root)
  const changes: string[] = []
  const host = interceptMutations(fakeHostAt(root), async (name, target, proceed) => {
    changes.push(`${name} ${target}`)
    if (isVetoed) throw new Error('vetoed')
    return proceed()
  })
  return { changes, host }
}

test('the interceptor sees each change to the host with its method name and target, but no reads', async () => {
  const { changes, host } = watched()
  const path = absolutePath('/etc/drover/file')
  await host.files.write(path, 'text', 0o600)
  expect(await host.files.text(path)).toBe('text')
  await host.etcd.promote('7')
  expect(changes).toEqual(['files.write /etc/drover/file', 'etcd.promote 7'])
})

test('the interceptor also sees the changes made while applying firewall rules', async () => {
  const { changes, host } = watched()
  await host.firewall.stage({ ruleset: EXAMPLE_RULESET, windowMs: 5_000 })
  expect(changes).toContain('tools.change nft')
  expect((await host.firewall.state()).staged).not.toBeNull()
})

test('leaves the host unchanged when the interceptor throws', async () => {
  const { host } = watched(true)
  await expect(host.firewall.stage({ ruleset: EXAMPLE_RULESET, windowMs: 5_000 })).rejects.toThrow('vetoed')
  expect((await host.firewall.state()).staged).toBeNull()
})
