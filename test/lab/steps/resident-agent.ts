import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundle } from '../../../scripts/bundle/bundle.ts'
import { readRuntimeFiles } from '../runtime.ts'
import type { StepTestHost } from './order-host.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))

/**
 * Installs and starts the Drover agent service with an unreachable coordinator, so that it maintains the host
 * on its own. `folder` receives the build output.
 */
export const startAgentService = async (on: StepTestHost, folder: string): Promise<void> => {
  for (const [name, content] of Object.entries(await readRuntimeFiles()))
    await on.host.writeFile(`/opt/drover/current/${name}`, content, 0o755)
  for (const program of ['agent', 'children'] as const) {
    const outFile = join(folder, `${program}.cjs`)
    await bundle({ program, outFile, version: '1.2.3' })
    await on.host.writeFile(`/opt/drover/current/${program}.cjs`, readFileSync(outFile))
  }
  await on.host.writeFile(
    '/etc/systemd/system/drover-agent.service',
    readFileSync(join(root, 'deploy/systemd/drover-agent.service')),
  )
  await on.host.must('systemctl daemon-reload; systemctl start drover-agent')
}
