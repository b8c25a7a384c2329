import { execFileSync } from 'node:child_process'
import { createFakeTerminal } from '@drover/test/kit/cli/terminal.ts'
import { describe, expect, it } from 'vitest'
import { createLiveScreen } from './live-screen.ts'

const setUpScreen = (columns = 40, rows = 10) => {
  const terminal = createFakeTerminal({ columns, rows })
  return { terminal, screen: createLiveScreen(terminal) }
}

describe('live screen', () => {
  it('the live screen draws below earlier output and updates in place', () => {
    const { terminal, screen } = setUpScreen()
    terminal.out('Approved.\n')
    screen.draw(['one  starting', 'two  waits'])
    screen.draw(['one  active', 'two  waits', 'three  joins'])
    expect(terminal.lines()).toEqual(['Approved.', 'one  active', 'two  waits', 'three  joins'])
    screen.draw(['one  at rest'])
    expect(terminal.lines()).toEqual(['Approved.', 'one  at rest'])
    expect(terminal.cursor()).toEqual({ row: 2, column: 0 })
  })

  it('the live screen rewrites only the rows that changed', () => {
    const { terminal, screen } = setUpScreen()
    screen.draw(['one  starting', 'two  waits'])
    const before = terminal.written.length
    screen.draw(['one  active', 'two  waits'])
    expect(terminal.written.slice(before)).toBe('\r\u001b[2A\rone  active\u001b[K\n\n')
    screen.draw(['one  active', 'two  waits'])
    expect(terminal.written.slice(before)).not.toContain('two')
  })

  it('the live screen keeps updating in place after the terminal scrolls', () => {
    const { terminal, screen } = setUpScreen(40, 4)
    for (let line = 0; line < 6; line += 1) terminal.out(`line ${String(line)}\n`)
    screen.draw(['one', 'two'])
    screen.draw(['one', 'three'])
    expect(terminal.lines()).toEqual(['line 5', 'one', 'three'])
  })

  it("the live screen truncates the output to the terminal's width and height", () => {
    const { terminal, screen } = setUpScreen(12, 4)
    screen.draw(['a line that is far too long', 'two', 'three', 'four', 'five'])
    expect(terminal.lines()).toEqual(['a line tha…', 'two', '… 3 more l…'])
    screen.draw(['a line that is far too long', 'two', 'three', 'four', 'five'])
    expect(terminal.cursor()).toEqual({ row: 3, column: 0 })
  })

  it('the live screen is cleared and redrawn after a terminal resize', () => {
    const { terminal, screen } = setUpScreen(40, 10)
    terminal.out('before\n')
    screen.draw(['a line of some length', 'two'])
    terminal.resize({ columns: 12, rows: 10 })
    screen.draw(['a line of some length', 'two'])
    expect(terminal.lines()).toEqual(['a line of …', 'two'])
  })

  it('the live screen uses a default size when the terminal reports none', () => {
    const { terminal, screen } = setUpScreen(0, 0)
    screen.draw(['x'.repeat(100)])
    expect(terminal.written).toContain(`${'x'.repeat(78)}…`)
  })

  it('the live screen uses the size of a real terminal, before and after a resize', () => {
    const screen = JSON.stringify(new URL('live-screen.ts', import.meta.url).href)
    const io =
      'const tty = process.stdout; const io = { out: (text) => tty.write(text), get columns() { return tty.columns }, get rows() { return tty.rows } };'
    const draw = `import { createLiveScreen } from ${screen}; import { execSync } from 'node:child_process'; ${io} const screen = createLiveScreen(io);
      screen.draw(['one of two rows that are long', 'two']);
      const patience = setTimeout(() => {}, 10_000);
      tty.once('resize', () => { screen.draw(['one of two rows that are long', 'three']); clearTimeout(patience) });
      execSync('stty cols 12 rows 5', { stdio: 'inherit' })`
    const command = `stty cols 40 rows 5; ${process.execPath} --input-type=module -e "$DRAW"`
    const written = execFileSync('script', ['-qec', command, '/dev/null'], {
      env: { ...process.env, DRAW: draw },
      encoding: 'utf8',
      timeout: 20_000,
    })
    expect(written).toContain('one of two rows that are long')
    const terminal = createFakeTerminal({ columns: 12, rows: 5 })
    terminal.out(written)
    expect(terminal.lines()).toEqual(['one of two…', 'three'])
  })
})

it.each([
  ['a line', 6, 'a line'],
  ['a longer line', 6, 'a lon…'],
  ['漢字漢字', 5, '漢字…'],
  ['漢字漢字', 4, '漢…'],
  ['ab', 1, '…'],
  ['ab', 0, ''],
])('the live screen truncates %j at %i columns to %j', (line, room, cut) => {
  const written: string[] = []
  createLiveScreen({ out: (text) => void written.push(text), columns: room + 1, rows: 24 }).draw([line])
  expect(written).toEqual([`\r${cut}\u001b[K\n`])
})
