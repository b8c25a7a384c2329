import { shellLine } from '@drover/protocol'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { parseDestination } from './destination.ts'
import { createShell } from './remote-shell.ts'
import { type RunCommand, shareSessions } from './share-sessions.ts'
import { type RunningProcess, spawnProcess } from './spawn-process.ts'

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
  const run: RunCommand = (command, interact) => {
    commands.push(command)
    const running = spawnProcess('sh', ['-c', command.replace('sudo -k -S -p ""', '')])
    interact(running)
    return running.ended
  }

  it('keeps quoted words as text, leaves the rest of its input to the script, and has no secret in its command', async () => {
    const words = ["it's", '$(id)', 'a\\nb\\c', 'two\nlines', '-n', '']
    const shell = createShell({ run }, { password: 'echo secret' })
    const ended = shell.run(`${shellLine(['printf', '[%s]', ...words])}\ncat`, ({ child }) =>
      child.stdin.end('payload'),
    )
    expect((await ended).stdout).toBe(`${words.map((word) => `[${word}]`).join('')}payload`)
    expect(commands.join()).not.toMatch(/secret|two/)
  })
})

describe('shareSessions', () => {
  const REFUSE =
    'echo "mux_client_request_session: session request failed: Session open refused by peer" >&2; exit 255'
  /** Stands for an sshd with this MaxSessions. */
  const connect = (maxSessions: number) => {
    const open = new Set<RunningProcess>()
    const start = (command: string): RunningProcess => {
      if (open.size >= maxSessions) return spawnProcess('sh', ['-c', REFUSE])
      const running = spawnProcess('sh', ['-c', command])
      open.add(running)
      void running.ended.then(() => open.delete(running))
      return running
    }
    const idle = start('cat')
    onTestFinished(() => void idle.child.stdin.end())
    return shareSessions({ start, idle, refusedError: () => new Error('refused') })
  }

  it.each([1, 2])(
    'with MaxSessions %d, parallel commands all run, each with its input',
    async (maxSessions) => {
      const run = connect(maxSessions)
      const inputs = ['a', 'b', 'c', 'd']
      const results = await Promise.all(
        inputs.map((input) => run('cat', ({ child }) => child.stdin.end(input))),
      )
      expect(results.map(({ stdout }) => stdout)).toEqual(inputs)
    },
  )

  it('below the limit, a command runs while another one does', async () => {
    const run = connect(3)
    const { stdout } = await run('cat', async ({ child }) => {
      child.stdin.end((await run('echo inner', (inner) => inner.child.stdin.end())).stdout)
    })
    expect(stdout).toBe('inner\n')
  })

  it("a command that fails with ssh's exit code isn't repeated", async () => {
    const interact = vi.fn<() => void>()
    expect(await connect(2)('exit 255', interact)).toMatchObject({ code: 255 })
    expect(interact).toHaveBeenCalledOnce()
  })
})
