import type { ComponentChildren } from 'preact'
import { useMemo } from 'preact/hooks'
import type { RequestError } from '../live/api.ts'
import { useModule } from '../on-demand/use-module.ts'
import { StatusIcon } from './status-icon.tsx'

type Props = { readonly before: string; readonly after: string; readonly children: ComponentChildren }

/** Returns true if a plan was refused because its spec has changed. Reading that again shows the conflict. */
export const rereadIfStale = ({ problem }: RequestError, again?: () => void): boolean => {
  if (problem.code !== 'spec.stale' || again === undefined) return false
  again()
  return true
}

/** Shows how a spec has changed under an open screen. The children say what that means there. */
export const SpecConflict = ({ before, after, children }: Props) => {
  const module = useModule(() => import('../on-demand/diff-text.ts'))
  return (
    <div role="alert">
      <p>
        <StatusIcon is="ask" />
        <b>The spec has changed since you opened it.</b> {children}
      </p>
      <pre class="command" tabIndex={0} role="region" aria-label="The newer change">
        {useMemo(
          () => module && (module.diffText(before, after) || 'Only a file or the patch release is new.'),
          [module, before, after],
        )}
      </pre>
    </div>
  )
}
