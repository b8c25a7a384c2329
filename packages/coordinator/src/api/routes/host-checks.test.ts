import type { HostChecks } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()
const checksOf = async (name: string, query = ''): Promise<HostChecks> =>
  (await callApi(fixture.coordinator, `GET /api/v1/hosts/${name}/checks${query}`, { token: fixture.admin }))
    .json as unknown as HostChecks

/** Makes the first host report these changes to its inventory state. */
const reportState = async (state: object): Promise<string> => {
  const { coordinator, site } = fixture
  const [host] = site.hosts
  const known = coordinator.context.state.hosts.get(host.id)?.inventory.sections.state
  const session = coordinator.hub.session(host.id)
  if (session === undefined || known === undefined) throw new Error('the host is not there')
  const sections = { state: { ...known, ...state } }
  await coordinator.handlers.inventory(session, { ageMs: { state: 0 }, sections }, { id: 'i', waitedMs: 0 })
  return host.name
}

it('a failed host check is reported with its impact and fix, and the same error appears in the plan', async () => {
  const name = await reportState({
    traits: { controllers: ['cpu', 'cpuset'], bootLine: '/boot/cmdline.txt' },
  })
  const { checks, ...options } = await checksOf(name)
  expect(options).toMatchObject({ host: name, role: 'server', cluster: null, started: false })
  expect(checks.find(({ code }) => code === 'finding.controllers')).toEqual({
    code: 'finding.controllers',
    about: 'cgroup controllers',
    result: 'fatal',
    is: `${name} runs without the cgroup controller memory`,
    why: "k3s won't start without it",
    fix: `run this on ${name}, then reboot it: sudo sed -i '1 { /cgroup_memory=1 cgroup_enable=memory$/! s/\\s*$/ cgroup_memory=1 cgroup_enable=memory/ }' /boot/cmdline.txt`,
    step: null,
  })
  expect(checks.find(({ code }) => code === 'finding.disk')).toMatchObject({ result: 'ok', is: null })
  expect((await fixture.forecast()).text).toContain('"finding.controllers"')
})

it('a host that is in no cluster is checked for the role given in ?role=', async () => {
  const name = await reportState({ usedPorts: ['tcp/6443 (nginx)'] })
  const resultFor = async (role: string): Promise<unknown> =>
    (await checksOf(name, `?role=${role}`)).checks.find(({ code }) => code === 'finding.used-port')?.result
  expect([await resultFor('server'), await resultFor('agent')]).toEqual(['fatal', 'ok'])
})
