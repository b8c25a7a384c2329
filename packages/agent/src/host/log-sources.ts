import type { FilesReader } from './files.ts'
import type { AbsolutePath } from './path.ts'
import type { ReadOnlyTool, ToolsReader } from './tools.ts'

/**
 * Why reading a program's output stopped: the output ended (`complete`), the caller had read enough
 * (`enough`), or it timed out (`late`).
 */
export type LineStreamOutcome = { readonly end: 'complete' | 'enough' | 'late'; readonly stderr: string }

/** Streaming access to logs of any size. Only one line is held in memory at a time. */
export type LogSources = Pick<ToolsReader, 'read'> &
  Pick<FilesReader, 'list'> & {
    /** Runs a program and passes each output line to `take`, until `take` returns false. */
    readonly lines: (
      tool: ReadOnlyTool,
      args: readonly string[],
      take: (line: string) => boolean,
    ) => Promise<LineStreamOutcome>
    /**
     * Reads the last bytes of a file as text, starting at a line boundary. Returns null if the file doesn't
     * exist.
     */
    readonly tail: (
      path: AbsolutePath,
      bytes: number,
    ) => Promise<{ readonly text: string; readonly isComplete: boolean } | null>
    /** Returns true if the systemd journal persists across reboots. */
    readonly keepsJournal: () => boolean
  }
