# Plots validation.csv in the working directory.
set terminal svg size 560,520 font "sans,13" background "white"
set output "validation.svg"
set datafile separator comma
set logscale xy
set size square
set xrange [1:30]
set yrange [1:30]
set xtics (1, 2, 3, 5, 10, 20, 30)
set ytics (1, 2, 3, 5, 10, 20, 30)
set xlabel "measured run time (s)"
set ylabel "predicted run time (s)"
set key top left reverse Left
of(kind) = strcol("kind") eq kind ? column("predicted_s") : NaN
plot "+" using 1:(0.85 * $1):(1.15 * $1) with filledcurves fillcolor "#e8e8e8" title "within 15 %", \
  x linecolor "#808080" notitle, \
  "validation.csv" using "measured_s":(of("no packet loss")) pointtype 7 pointsize 0.7 linecolor "#0072b2" title "no packet loss", \
  "" using "measured_s":(of("packet loss")) pointtype 9 linecolor "#d55e00" title "packet loss", \
  "" using "measured_s":(of("beyond the model")) pointtype 2 linewidth 2 linecolor "black" title "shallow buffers (not modeled)"
