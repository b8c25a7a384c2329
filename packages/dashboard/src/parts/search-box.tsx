import { useEffect, useRef, useState } from 'preact/hooks'
import { compareNames } from '@drover/protocol/summary'
import { usePage } from '../live/page-context.ts'

const MAX_RESULTS = 8
/**
 * Spread into the input as an untyped object, because Preact's types allow the combobox role only with a
 * datalist.
 */
const COMBOBOX = { role: 'combobox' }

/** Finds a host or cluster by part of its name or address. */
export const SearchBox = () => {
  const { live, go } = usePage()
  const [[typed, at], set] = useState<readonly [string, number]>(['', 0])
  const field = useRef<HTMLInputElement>(null)
  useEffect(() => {
    const focus = (event: KeyboardEvent): void => {
      if (event.key !== 'k' || !(event.ctrlKey || event.metaKey)) return
      event.preventDefault()
      field.current?.focus()
    }
    addEventListener('keydown', focus)
    return () => removeEventListener('keydown', focus)
  }, [])
  const part = typed.trim().toLowerCase()
  const found =
    part === ''
      ? []
      : [
          ...live.clusters
            .filter(({ name }) => name.includes(part))
            .map(({ name }) => ({ name, is: 'cluster', path: `/c/${name}` })),
          ...live.hosts
            .filter(({ name, ip }) => name.includes(part) || ip.startsWith(part))
            .toSorted((a, b) => compareNames(a.name, b.name))
            .map(({ name, ip }) => ({ name, is: ip, path: `/h/${name}` })),
        ].slice(0, MAX_RESULTS)
  const open = (path = `/hosts?q=${encodeURIComponent(part)}`): void => (set(['', 0]), go(path))
  const move = (by: number) => (): void => set([typed, (at + by + found.length) % found.length || 0])
  const KEYS: Readonly<Record<string, () => void>> = {
    ArrowDown: move(1),
    ArrowUp: move(-1),
    Enter: () => open(found[at]?.path),
    Escape: () => set(['', 0]),
  }
  return (
    <div class="find">
      <input
        ref={field}
        {...(COMBOBOX as object)}
        placeholder="Find"
        aria-label="Find a host or a cluster"
        aria-keyshortcuts="Control+K"
        aria-expanded={found.length > 0}
        aria-controls="found"
        aria-activedescendant={found.length > 0 ? `found-${String(at)}` : undefined}
        value={typed}
        onInput={({ currentTarget }) => set([currentTarget.value, 0])}
        onBlur={() => set(['', 0])}
        onKeyDown={(event) => event.key in KEYS && (event.preventDefault(), KEYS[event.key]?.())}
      />
      <ul id="found" class="menu" role="listbox" aria-label="Found" hidden={found.length === 0}>
        {found.map(({ name, is, path }, place) => (
          <li
            id={`found-${String(place)}`}
            role="option"
            aria-selected={place === at}
            onPointerDown={() => open(path)}
          >
            {name} <span class="soft">{is}</span>
          </li>
        ))}
      </ul>
    </div>
  )
}
