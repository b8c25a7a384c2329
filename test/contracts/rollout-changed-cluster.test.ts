import { expect, it, onTestFinished } from 'vitest'
import { A_CHANGE, ManyClusters, rolloutIdIn } from '../kit/coordinator/many-clusters.ts'

it('a rollout whose cluster changed during a pause names the change, and a command that completes it', async () => {
  const fleet = await ManyClusters.create(2)
  onTestFinished(() => fleet.coordinator.remove())
  fleet.writeSpecs(A_CHANGE)
  const id = rolloutIdIn(await fleet.apply('--wave-size', '1', '--wave-wait', '30s'))
  await fleet.until(id, ({ items }) => items[0]?.state === 'watching')
  await fleet.cli(['rollout', 'pause', id])
  expect((await fleet.cli(['rotate', 'server-token', 'edge-2', '--yes', '--wait'])).code).toBe(0)

  const { err } = await fleet.cli(['rollout', 'resume', id, '--wait'])
  expect(err).toContain('Changed since the approval: a rotation of the server token')
  expect(err).not.toContain('To try again')
  const [, command = ''] = /and continue: drover (.*)/.exec(err) ?? []
  expect(command).toBe(`apply -f ${fleet.folder} --wave-size 1 --wave-wait 30s`)

  for (const { host } of fleet.sites) host.ledger.length = 0
  fleet.coordinator.hub.sent.clear()
  const { code } = await fleet.cli([...command.split(' '), '--yes', '--wait'])
  expect([code, fleet.restarted(), (await fleet.read(id)).state]).toEqual([0, ['edge-2'], 'cancelled'])
})
