/** A terminal's size. A value of 0 means unknown. */
export type TerminalSize = { readonly columns: number; readonly rows: number }

/**
 * Emulates the terminal features that the CLI uses: text, scrolling, and the escape codes for cursor up,
 * home, clear line and clear screen.
 */
export type FakeTerminal = {
  readonly columns: number
  readonly rows: number
  readonly out: (text: string) => void
  readonly written: string
  /** Returns the visible lines, without trailing blank lines. */
  readonly lines: () => readonly string[]
  readonly cursor: () => { readonly row: number; readonly column: number }
  readonly resize: (size: TerminalSize) => void
}

type State = { size: TerminalSize; written: string; screen: string[]; row: number; column: number }

const put = (state: State, char: string): void => {
  const line = (state.screen[state.row] ?? '').padEnd(state.column)
  state.screen[state.row] = line.slice(0, state.column) + char + line.slice(state.column + 1)
  state.column += 1
}

const newLine = (state: State): void => {
  state.column = 0
  state.row += 1
  if (state.size.rows === 0 || state.row < state.size.rows) return
  state.screen.shift()
  state.row = state.size.rows - 1
}

const ESCAPES: Readonly<Record<string, (state: State, count: number) => void>> = {
  A: (state, count) => void (state.row = Math.max(0, state.row - count)),
  H: (state) => void ([state.row, state.column] = [0, 0]),
  K: (state) => void (state.screen[state.row] = (state.screen[state.row] ?? '').slice(0, state.column)),
  J: (state, count) => {
    if (count === 2) state.screen.length = 0
    else state.screen.splice(state.row, Infinity, (state.screen[state.row] ?? '').slice(0, state.column))
  },
}

const interpret = (state: State, text: string): void => {
  for (const [all, count, escape, char = ''] of text.matchAll(/\u001b\[(\d*)([A-Z])|([^\u001b])/gu)) {
    if (escape !== undefined) {
      const act = ESCAPES[escape]
      if (act === undefined) throw new Error(`the terminal does not know ${JSON.stringify(all)}`)
      act(state, Number(count === '' ? (escape === 'A' ? 1 : 0) : count))
    } else if (char === '\n') newLine(state)
    else if (char === '\r') state.column = 0
    else put(state, char)
  }
}

export const createFakeTerminal = (size: TerminalSize): FakeTerminal => {
  const state: State = { size, written: '', screen: [], row: 0, column: 0 }
  return {
    get columns() {
      return state.size.columns
    },
    get rows() {
      return state.size.rows
    },
    get written() {
      return state.written
    },
    out: (text) => {
      state.written += text
      interpret(state, text)
    },
    lines: () =>
      Array.from(state.screen, (line) => line.trimEnd())
        .join('\n')
        .trimEnd()
        .split('\n'),
    cursor: () => ({ row: state.row, column: state.column }),
    resize: (next) => void (state.size = next),
  }
}
