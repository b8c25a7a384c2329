import { cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { parse } from 'yaml'
import type { ExecResult } from '../command.ts'
import type { VantagePoint } from '../vantage.ts'

type Variables = Readonly<Record<string, string>>
type Step = {
  readonly run?: string
  readonly uses?: string
  readonly env?: Variables
  readonly with?: Variables
}
type Workflow = {
  readonly env: Variables
  readonly jobs: Readonly<Record<string, { readonly steps: readonly Step[] }>>
}

/** Replaces GitHub's `gh run download --name NAME --dir FOLDER`. Artifacts are folders in `$ARTIFACTS`. */
export const FAKE_GH =
  '#!/bin/sh\n[ "$1 $2 $3 $5" = "run download --name --dir" ] && cp -r "$ARTIFACTS/$4" "$6"\n'

export type JobOptions = {
  readonly runner: VantagePoint
  readonly checkout: string
  /** Must have `ARTIFACTS`, and a `PATH` with `drover` and {@link FAKE_GH}. */
  readonly env: Variables
  /** The value of each `${{ expression }}`. */
  readonly expressions: Variables
}

const upload = ({ name = '', path = '' }: Variables, { ARTIFACTS = '' }: Variables): void =>
  cpSync(path, join(ARTIFACTS, name, basename(path)))

/** Runs a GitHub Actions job's shell steps until one fails. Of its actions, it imitates only the upload. */
export const runJob = async (file: string, job: string, options: JobOptions): Promise<ExecResult> => {
  const workflow = parse(readFileSync(file, 'utf8')) as Workflow
  const temp = mkdtempSync(`${options.checkout}-job-`)
  const expressions: Variables = { ...options.expressions, 'runner.temp': temp }
  const expand = (values: Variables = {}): Variables =>
    Object.fromEntries(
      Object.entries(values).map(([name, value]) => [
        name,
        `${value}`.replaceAll(/\$\{\{ (.+?) \}\}/g, (_, expression: string) => expressions[expression] ?? ''),
      ]),
    )
  const files = {
    RUNNER_TEMP: temp,
    GITHUB_ENV: join(temp, 'env'),
    GITHUB_STEP_SUMMARY: join(temp, 'summary'),
  }
  writeFileSync(files.GITHUB_ENV, '')
  let last: ExecResult = { code: 0, stdout: '', stderr: '' }
  for (const step of workflow.jobs[job]?.steps ?? []) {
    if (step.uses?.startsWith('actions/upload-artifact') === true) upload(expand(step.with), options.env)
    if (step.run === undefined) continue
    last = await options.runner.exec(
      ['bash', '-eo', 'pipefail', '-c', `set -a; . "$GITHUB_ENV"; set +a\n${step.run}`],
      {
        cwd: options.checkout,
        env: { ...options.env, ...workflow.env, ...files, ...expand(step.env) },
        timeoutMs: 600_000,
      },
    )
    if (last.code !== 0) break
  }
  return last
}
