import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { runCommand } from '../command.ts'
import type { Host } from '../host.ts'

/**
 * Lab hosts can't reach a mirror. This downloads the missing packages with this machine's apt and sets them
 * up as a local repository on the host.
 */
export const createLocalAptRepo = async (
  host: Host,
  folder: string,
  packages: readonly string[],
): Promise<void> => {
  mkdirSync(join(folder, 'partial'), { recursive: true })
  const asHost = [
    `-oDir::State::status=${host.root}/var/lib/dpkg/status`,
    `-oDir::Cache=${folder}`,
    `-oDir::Cache::archives=${folder}`,
  ]
  expect(
    await runCommand(
      ['apt-get', ...asHost, 'install', '-y', '--download-only', '--no-install-recommends', ...packages],
      { timeoutMs: 300_000 },
    ),
  ).toMatchObject({ code: 0 })
  const entries: string[] = []
  for (const [at, name] of readdirSync(folder)
    .filter((one) => one.endsWith('.deb'))
    .entries()) {
    const bytes = readFileSync(join(folder, name))
    const file = `${String(at)}.deb`
    const { stdout } = await runCommand(['dpkg-deb', '--field', join(folder, name)])
    await host.writeFile(`/srv/debs/${file}`, bytes)
    entries.push(
      `${stdout}Filename: ./${file}\nSize: ${String(bytes.length)}\nSHA256: ${createHash('sha256').update(bytes).digest('hex')}\n`,
    )
  }
  await host.writeFile('/srv/debs/Packages', entries.join('\n'))
  await host.writeFile('/etc/apt/sources.list', 'deb [trusted=yes] file:/srv/debs ./\n')
}
