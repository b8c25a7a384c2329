import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { SAMPLE_CLUSTER, SAMPLE_HOST, SAMPLE_RUN } from '@drover/test/kit/cli/fixtures.ts'
import { runCli } from '../program.ts'
import { COMPLETION_SCRIPTS } from '../commands/completion.ts'

const HOSTILE = ['$(touch pwned)', 'a b', '-rf', '`id`', "';reboot", 'a\tb']
const answers = {
  'GET /api/v1/hosts': [SAMPLE_HOST],
  'GET /api/v1/clusters': [SAMPLE_CLUSTER],
  'GET /api/v1/runs': [SAMPLE_RUN],
}

const words = (...typed: readonly string[]): Promise<string[]> => wordsOf(answers, typed)

const wordsOf = async (
  answers: Readonly<Record<string, unknown>>,
  typed: readonly string[],
): Promise<string[]> => {
  const io = createFakeIo({ answers })
  expect(await runCli(['__complete', '--', ...typed], io)).toBe(0)
  return io.said.out
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => line.split('\t')[0] ?? '')
}

describe('completion', () => {
  it('tab completion offers commands, arguments and options', async () => {
    expect(await words('g')).toEqual(['get'])
    expect(await words('get', '')).toEqual([
      'hosts',
      'clusters',
      'os-updates',
      'spec',
      'conditions',
      'events',
      'plans',
      'runs',
      'rollouts',
      'templates',
      'addons',
      'secrets',
      'tokens',
      'artifacts',
      'snapshots',
      'backups',
      'backup-status',
      'volumes',
      'workloads',
      'members',
      'ports',
      'topology',
      'jobs',
      'certificates',
      'channels',
      'coordinators',
      'tasks',
      'audit',
      'versions',
    ])
    expect(await words('get', 'hosts', '-o', 'j')).toEqual(['json'])
    expect(await words('get', 'hosts', '--output=w')).toEqual(['wide'])
    expect(await words('get', 'hosts', '--output', '=', 'w')).toEqual(['wide'])
    expect(await words('apply', '--w')).toEqual(['--wait', '--wave-size', '--wave-wait'])
    expect(await words('get', 'no')).toEqual(['nodes'])
    expect(await words('rem')).toEqual(['remove'])
    expect(await words('status', '--c')).toEqual(['--check', '--context'])
    expect(await words('context', 'u')).toEqual(['use'])
    expect(await words('nothing', '')).toEqual([])
    expect(await words('__')).toEqual([])
  })

  it('tab completion offers commands, and completes their subcommands and arguments', async () => {
    expect(await words('')).toContain('drain')
    expect(await words('')).not.toContain('host')
    expect(await words('etcd', 'd')).toEqual(['defrag'])
    for (const line of ['drain', 'label host', 'replace host'])
      expect([line, await words(...line.split(' '), 'n')]).toEqual([line, ['node-1']])
    expect(await words('release', 'cluster', '')).toEqual(['home'])
  })

  it.each(HOSTILE)('tab completion never offers a name with shell metacharacters: %s', async (name) => {
    expect(await wordsOf({ 'GET /api/v1/hosts': [{ ...SAMPLE_HOST, name }] }, ['logs', ''])).toEqual([])
  })

  it('tab completion offers the names of existing hosts, clusters and runs', async () => {
    expect(await words('describe', 'host', '')).toEqual(['node-1'])
    expect(await words('describe', 'cluster', 'h')).toEqual(['home'])
    expect(await words('logs', '--unit', 'k3s', '')).toEqual(['node-1'])
    expect(await words('get', 'node', 'node-1', '')).toEqual(['node-1'])
    expect(await words('get', 'spec', '')).toEqual(['home'])
    expect(await words('get', 'hosts', '--cluster', '')).toEqual(['home'])
    expect(await words('--context', 'lab', 'remove', 'cluster', '')).toEqual(['home'])
    expect(await words('snapshot', 'list', '')).toEqual(['home'])
    expect(await words('retry', 'run-')).toEqual([SAMPLE_RUN.id])
  })

  it('tab completion prints nothing when the coordinator is unreachable', async () => {
    const io = createFakeIo()
    expect([await runCli(['__complete', '--', 'logs', ''], io), io.said]).toEqual([0, { out: '', err: '' }])
  })

  it("each shell's completion script is valid, and the bash script never evaluates typed text", () => {
    const folder = mkdtempSync(join(tmpdir(), 'drover-complete-'))
    writeFileSync(
      join(folder, 'drover'),
      '#!/bin/sh\nshift 2\nprintf "%s\\n" "$@" > asked\nprintf "hosts\\tall hosts\\nhelp me\\tx\\n"\n',
    )
    chmodSync(join(folder, 'drover'), 0o755)
    writeFileSync(join(folder, 'script'), COMPLETION_SCRIPTS.bash)
    const test =
      'source ./script; COMP_WORDS=(drover get "\\$(touch pwned)x"); COMP_CWORD=2; _drover; printf "%s\\n" "${COMPREPLY[@]}"; cat asked; ls'
    const out = execFileSync('bash', ['--norc', '--noprofile', '-c', test], {
      cwd: folder,
      encoding: 'utf8',
      env: { PATH: `${folder}:/usr/bin:/bin` },
    })
    expect(out.split('\n')).toEqual([
      'hosts',
      'help me',
      'get',
      '$(touch pwned)x',
      'asked',
      'drover',
      'script',
      '',
    ])
    rmSync(folder, { recursive: true })
    expect(Object.keys(COMPLETION_SCRIPTS)).toEqual(['bash', 'zsh', 'fish'])
    for (const shell of ['zsh', 'fish'] as const) {
      const checked = spawnSync(shell, ['-n'], { input: COMPLETION_SCRIPTS[shell], encoding: 'utf8' })
      // Skip the syntax check if the shell isn't installed.
      expect(checked.error === undefined ? checked.status : 0).toBe(0)
    }
  })
})
