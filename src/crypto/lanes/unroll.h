/* Tells gcc and clang how to lay out vector code. */
#ifndef QH_CRYPTO_LANES_UNROLL_H
#define QH_CRYPTO_LANES_UNROLL_H

#define INLINE static inline __attribute__((always_inline))
/* The compiler keeps columns in registers only if the loops over them are unrolled. The outer loops
 * must not be unrolled, because the code would not fit into the cache. */
#ifdef __clang__
#define UNROLLED _Pragma("clang loop unroll(full)")
#define ROLLED _Pragma("clang loop unroll(disable)")
#else
#define UNROLLED _Pragma("GCC unroll 40")
#define ROLLED _Pragma("GCC unroll 1")
#endif

#endif
