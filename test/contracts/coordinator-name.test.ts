import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { fleetFolderOf, rememberHosts } from '../../packages/cli/src/direct/known-fleet.ts'
import { followMovedCoordinator } from '../../packages/cli/src/direct/moved-coordinator.ts'
import { loginDetailsOf } from '../../packages/coordinator/src/system/login-details.ts'
import { useEmptyConfig } from '../kit/cli/api-servers.ts'
import { createFakeIo } from '../kit/cli/fake-io.ts'
import { startTestCoordinator } from '../kit/coordinator/coordinator.ts'

beforeEach(useEmptyConfig)

it.each([
  ['keeps a name that answers again, as after a reboot', '127.0.0.1', /^$/],
  ["takes the host's address if its name leads elsewhere", '127.0.0.2', /moved to https:..127.0.0.2:/],
])('the profile %s', async (_, address, message) => {
  const { app, context, remove } = await startTestCoordinator()
  onTestFinished(remove)
  const { port } = new URL(await app.listen({ host: address, port: 0 }))
  const { pin, key } = loginDetailsOf(context.settings, context.keys)
  const io = createFakeIo()
  const profile = { ...io.profile(), pin, key, url: `https://localhost:${port}` }
  const host = { name: 'pi', ssh: { text: 'pi', args: ['pi'] }, hostname: 'localhost', addresses: [address] }
  rememberHosts(fleetFolderOf(profile), [host], ['pi'])
  expect(await followMovedCoordinator({ ...io, profile: () => profile }, {})).toBe(true)
  expect(io.said.err).toMatch(message)
})
