import { shellLine } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { parseDestination } from './destination.ts'
import { createShell } from './remote-shell.ts'
import { spawnProcess } from './spawn-process.ts'

describe('parseDestination', () => {
  it.each([
    ['node_1', ['node_1']],
    ['ada@corp.example@node-1:2222', ['-p', '2222', 'ada@corp.example@node-1']],
    ['ssh://root@10.0.0.11:22/', ['-p', '22', 'root@10.0.0.11']],
    ['root@fd0a::11', ['root@fd0a::11']],
    ['[fd0a::11]:2222', ['-p', '2222', 'fd0a::11']],
  ])('passes %s to ssh as %j', (text, args) => {
    expect(parseDestination(text).args).toEqual(args)
  })
})

describe('a remote shell', () => {
  const commands: string[] = []
  /** Stands for a sudo that doesn't ask, and so leaves the password unread. */
  const start = (command: string) => {
    commands.push(command)
    return spawnProcess('sh', ['-c', command.replace('sudo -k -S -p ""', '')])
  }

  it('keeps quoted words as text, leaves the rest of its input to the script, and has no secret in its command', async () => {
    const words = ["it's", '$(id)', 'a\\nb\\c', 'two\nlines', '-n', '']
    const shell = createShell({ start }, { password: 'echo secret' })
    const { child, ended } = shell.start(`${shellLine(['printf', '[%s]', ...words])}\ncat`)
    child.stdin.end('payload')
    expect((await ended).stdout).toBe(`${words.map((word) => `[${word}]`).join('')}payload`)
    expect(commands.join()).not.toMatch(/secret|two/)
  })
})
