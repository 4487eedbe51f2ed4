/** In place of a system: the first of the plan. */
export const automatic = 'auto'
