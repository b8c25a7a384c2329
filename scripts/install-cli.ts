// `npm run install:cli` builds the `drover` command and installs it for this user, in place of an earlier one.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundleAll } from './bundle/bundle.ts'
import { InstallError } from './package/install-error.ts'
import { installForUser, pathAdvice } from './package/install-for-user.ts'
import { buildAgentArchives } from './package/make-agents.ts'
import { writeReleaseFolder } from './package/release-folder.ts'
import { cliRuntime } from './package/runtime.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }
const places = { root, cache: join(root, 'node_modules/.cache/drover-package') }
const arches = ['amd64', 'arm64'] as const
const work = mkdtempSync(join(tmpdir(), 'drover-build-'))

try {
  const command = await installForUser(homedir(), async (folder) => {
    console.log(`Building Drover ${version}, with agents for amd64 and arm64 hosts`)
    const programs = await bundleAll(work, version)
    const agents = await buildAgentArchives({ places, version, arches, programs, say: console.log }, ['npm'])
    const runtime = await cliRuntime(places)
    await writeReleaseFolder(folder, { places, arches, version, runtime, programs, agents })
  })
  console.log(`\nInstalled ${command}\n${pathAdvice(command, process.env)}`)
} catch (error) {
  if (!(error instanceof InstallError)) throw error
  console.error(error.message)
  process.exitCode = 1
} finally {
  rmSync(work, { recursive: true })
}
