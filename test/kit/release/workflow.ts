import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'

type Workflow = { jobs: Record<string, { steps: { name?: string; run?: string }[] }> }

/** Runs a step of a clone's release workflow, in the shell that GitHub uses. `prelude` can replace programs. */
export const runReleaseStep = (
  clone: string,
  name: string,
  { env, prelude = '' }: { readonly env: NodeJS.ProcessEnv; readonly prelude?: string },
) => {
  const { jobs } = parse(readFileSync(join(clone, '.github/workflows/release.yml'), 'utf8')) as Workflow
  const script = Object.values(jobs)
    .flatMap(({ steps }) => steps)
    .find((step) => step.name === name)?.run
  if (script === undefined) throw new Error(`the workflow has no step "${name}"`)
  return spawnSync('bash', ['-eo', 'pipefail', '-c', `${prelude}\n${script}`], {
    cwd: clone,
    encoding: 'utf8',
    env: { ...process.env, ...env },
  })
}
