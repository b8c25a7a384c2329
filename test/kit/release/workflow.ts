import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'

type Job = { steps: { name?: string; run?: string; uses?: string }[] }

export const readJobs = (clone: string, file = 'release.yml'): Record<string, Job> =>
  (parse(readFileSync(join(clone, '.github/workflows', file), 'utf8')) as { jobs: Record<string, Job> }).jobs

/** Runs a step of a clone's release workflow, in the shell that GitHub uses. `prelude` can replace programs. */
export const runReleaseStep = (
  clone: string,
  name: string,
  { env, prelude = '' }: { readonly env: NodeJS.ProcessEnv; readonly prelude?: string },
) => {
  const script = Object.values(readJobs(clone))
    .flatMap(({ steps }) => steps)
    .find((step) => step.name === name)?.run
  if (script === undefined) throw new Error(`the workflow has no step "${name}"`)
  return spawnSync('bash', ['-eo', 'pipefail', '-c', `${prelude}\n${script}`], {
    cwd: clone,
    encoding: 'utf8',
    env: { ...process.env, ...env },
  })
}
